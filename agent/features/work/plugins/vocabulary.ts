/** Sentences about plugins. Their queries reach sentences through `queries.installed`. */
import { isWithin, listing, listOf, rangeWords, troubleIn, withLead } from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import {
  ABOUT_LOGS,
  ABOUT_STATE,
  type Answer,
  commandFrame,
  EARLIER_WORDS,
  frame,
  LOG_TROUBLE,
  LOG_WORDS,
  type NameType,
  optionWords,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';

const PLUGIN: NameType = {
  nouns: 'plugin, plug-in, extension, add-on, addon',
  list: async (api) => (await api.call('plugins.manifests', {})).map(({ name }) => name),
};
const name = { type: PLUGIN, isRequired: true } as const;

function overview(
  all: OutputOf<Api['plugins.list']>,
  asked: { readonly node: string | undefined; readonly name: string | undefined },
): Answer {
  const plugins = all
    .map(({ manifest, nodes }) => ({ manifest, nodes: nodes.filter(({ node }) => node === (asked.node ?? node)) }))
    .filter(({ nodes }) => asked.node === undefined || nodes.length > 0);
  const states = plugins.map(({ manifest, nodes }) => {
    const groups = [...Map.groupBy(nodes, ({ state }) => state)].map(
      ([state, group]) => `${state} on ${listOf(group.map(({ node }) => node))}`,
    );
    return `${manifest.name} ${manifest.version} (${groups.join('; ') || 'on no node'})`;
  });
  return {
    text:
      plugins.length === 0
        ? `No ${asked.name === undefined ? '' : 'such '}plugin is installed${asked.node === undefined ? '' : ` on ${asked.node}`}.`
        : `Installed: ${states.join(', ')}.`,
    rows: plugins.flatMap(({ manifest, nodes }) =>
      nodes.map(({ node, state, version }) => ({ plugin: manifest.name, node, state, version })),
    ),
  };
}

export const vocabulary: Vocabulary = {
  topic: 'plugins',
  frames: [
    frame({
      method: 'plugins.list',
      commands: ['plugin list', 'plugin show'],
      examples: [
        '(list|show [me]) [the] plugins',
        '(what|which) plugins (are installed|do we have)',
        'is the {name} plugin (running|working|okay)',
      ],
      nouns: [PLUGIN.nouns],
      coversNegation: true,
      also: `${ABOUT_STATE}, installed, enabled, disabled, loaded, version, suspended, paused, deployed, added, misbehaving, use, using, was, run,
        turned on, switched on, activated, present, doing`,
      slots: { name: { type: PLUGIN }, node: { type: 'node' } },
      input: ({ name }) => ({ name }),
      answer: overview,
    }),
    frame({
      method: 'plugins.list',
      commands: ['plugin show'],
      examples: ['status of the plugin {name} [on {node}]'],
      nouns: ['running, installed, enabled, crashed, working, status, version, suspended'],
      coversNegation: true,
      also: ABOUT_STATE,
      slots: { name, node: { type: 'node' } },
      input: ({ name }) => ({ name }),
      answer: overview,
    }),
    frame({
      method: 'plugins.list',
      commands: ['plugin show'],
      examples: ['permissions of the plugin {name}'],
      nouns: [
        'permission, rights, privileges, access, allowed, allowed to do, sandbox, tier, who signed, signer, signed, author, who wrote, who made, who built, safe, rating, risky, trustworthy',
      ],
      also: 'granted, run, use, ask, require, network, file, who, level, special, extra',
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: async ([plugin], { name }) => {
        if (plugin === undefined) return { text: `${name} is not installed.` };
        const { manifest, signer, rating } = plugin;
        const signed = signer === null ? 'is unsigned' : `is signed by ${signer.name}`;
        const { listPermissions } = await import('./model/manifest.ts');
        const permissions = listPermissions(manifest).join('; ') || 'none';
        return {
          text: `${name} runs at tier ${String(manifest.tier)} and ${signed}. Permissions: ${permissions}. Rating: ${rating.text}.`,
        };
      },
    }),
    frame({
      method: 'plugins.list',
      commands: ['plugin list'],
      examples: ['any plugin errors'],
      nouns: [PLUGIN.nouns, 'error'],
      answer: (all) => overview(all, { node: undefined, name: undefined }),
    }),
    frame({
      method: 'plugins.logs',
      isStream: true,
      commands: ['plugin logs'],
      examples: ['logs of the plugin {name}'],
      nouns: [`${LOG_WORDS}, error`],
      also: ABOUT_LOGS,
      slots: { name, range: { type: 'range' }, trouble: LOG_TROUBLE },
      input: ({ name }) => ({ name, on: [], lines: 50, follow: false }),
      answer: (all, { name, range, trouble }) => {
        const lines = all.filter(({ at }) => isWithin(at, range));
        const last = lines.at(-1);
        const none =
          range === undefined
            ? `${name} has logged nothing.`
            : `The latest log of ${name} has no line${rangeWords(range)}.`;
        const answer = {
          text: last === undefined ? none : `${name} last logged${rangeWords(range)}: ${last.text}`,
          rows: lines.map(({ node, text }) => ({ node, text })),
        };
        return withLead(answer, troubleIn(lines, trouble));
      },
    }),
    frame({
      method: 'plugins.rollback',
      commands: ['plugin rollback'],
      examples: ['roll back the plugin {name}'],
      verbs: 'roll back, rollback, revert, downgrade, go back, put back, undo',
      also: EARLIER_WORDS,
      slots: { name },
      input: ({ name }) => ({ name }),
      change: ({ name }) => ({ name: 'plugins.rollback', input: { name } }),
      answer: ({ manifest }) => ({ text: `${manifest.name} returns to version ${manifest.version}.` }),
    }),
    frame({
      method: 'plugins.resume',
      commands: ['plugin resume'],
      examples: ['resume the plugin {name}'],
      verbs:
        'resume, enable, re-enable, reenable, reactivate, unpause, start, turn on, switch on, bring back, revive, activate, unsuspend, wake up',
      also: 'again, back, up, crashed, suspended, on, running',
      slots: { name },
      input: ({ name }) => ({ name }),
      change: ({ name }) => ({ name: 'plugins.resume', input: { name } }),
      answer: ({ manifest }) => ({ text: `${manifest.name} starts again.` }),
    }),
    frame({
      method: 'plugins.authors',
      commands: ['plugin authors'],
      examples: ['list the plugin authors'],
      nouns: [PLUGIN.nouns, 'author, publisher, signer, sign, signing key, we trust, i trust'],
      also: 'trust, allowed, known, revoked',
      answer: (authors) => ({
        text: listing(
          'plugin author',
          authors.map(({ name, status }) => `${name} (${status === 'pinned' ? 'trusted' : status})`),
        ),
      }),
    }),
    commandFrame({
      method: 'plugins.remove',
      commands: ['plugin remove'],
      examples: ['remove the plugin {name} [from {node}]'],
      verbs: 'remove, uninstall, delete, get rid of, drop, take off, rm, throw out, deinstall',
      also: 'from, all nodes, every node, everywhere, completely',
      slots: { name, node: { type: 'node' } },
      change: ({ name, node }) => ({ name: 'plugins.remove', input: { name, on: node === undefined ? [] : [node] } }),
      command: ({ name, node }) => ['plugin', 'remove', name, ...optionWords('--on', node)],
    }),
    commandFrame({
      method: 'plugins.install',
      commands: ['plugin install'],
      examples: ['install the plugin {name} on {node}'],
      verbs: 'install, add, deploy, put',
      also: 'onto, too, also, as well',
      slots: {
        name: { ...name, type: { ...PLUGIN, unlisted: /^\.{0,2}\// } },
        node: { type: 'node', isRequired: true },
      },
      command: ({ name, node }) => ['plugin', 'install', name, '--on', node],
    }),
  ],
};
