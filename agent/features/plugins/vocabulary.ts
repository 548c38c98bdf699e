/** Sentences about plugins. Their queries reach sentences through `queries.installed`. */
import { listing, listOf } from '#agent/platform/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract.ts';
import {
  ABOUT_LOGS,
  ABOUT_STATE,
  type Answer,
  commandFrame,
  EARLIER_WORDS,
  frame,
  LOG_WORDS,
  type NameType,
  optionWords,
  type Vocabulary,
} from '#agent/platform/vocabulary.ts';

const PLUGIN: NameType = {
  nouns: 'plugin, plug-in, extension, add-on, addon',
  list: async (api) => (await api.call('plugins.manifests', {})).map(({ name }) => name),
};
const name = { type: PLUGIN, isRequired: true } as const;

function overview(all: OutputOf<Api['plugins.list']>, asked: { readonly node: string | undefined; readonly name: string | undefined }): Answer {
  const plugins = all
    .map(({ manifest, nodes }) => ({ manifest, nodes: nodes.filter(({ node }) => node === (asked.node ?? node)) }))
    .filter(({ nodes }) => asked.node === undefined || nodes.length > 0);
  const states = plugins.map(({ manifest, nodes }) => {
    const groups = [...Map.groupBy(nodes, ({ state }) => state)].map(([state, group]) => `${state} on ${listOf(group.map(({ node }) => node))}`);
    return `${manifest.name} ${manifest.version} (${groups.join('; ') || 'on no node'})`;
  });
  return {
    text:
      plugins.length === 0
        ? `No ${asked.name === undefined ? '' : 'such '}plugin is installed${asked.node === undefined ? '' : ` on ${asked.node}`}.`
        : `Installed: ${states.join(', ')}.`,
    rows: plugins.flatMap(({ manifest, nodes }) => nodes.map(({ node, state, version }) => ({ plugin: manifest.name, node, state, version }))),
  };
}

export const vocabulary: Vocabulary = {
  topic: 'plugins',
  frames: [
    frame({
      method: 'plugins.list',
      commands: ['plugin list', 'plugin show'],
      examples: ['(list|show [me]) [the] plugins', '(what|which) plugins (are installed|do we have)', 'is the {name} plugin (running|working|okay)'],
      nouns: [PLUGIN.nouns],
      also: `${ABOUT_STATE}, installed, enabled, disabled, loaded, version, suspended, paused, deployed, added, misbehaving, use, using, permission, allowed, access, was, run,
        turned on, switched on, activated, present, doing, rights, allowed to do, sandbox, old`,
      slots: { name: { type: PLUGIN }, node: { type: 'node' } },
      input: ({ name }) => ({ name }),
      answer: overview,
    }),
    frame({
      method: 'plugins.list',
      commands: ['plugin show'],
      examples: ['status of the plugin {name} [on {node}]'],
      nouns: ['running, installed, enabled, crashed, working, status, version, suspended'],
      also: 'not, why, properly',
      slots: { name, node: { type: 'node' } },
      input: ({ name }) => ({ name }),
      answer: overview,
    }),
    frame({
      method: 'plugins.list',
      commands: ['plugin list'],
      examples: ['any plugin errors'],
      nouns: [PLUGIN.nouns, 'error'],
      input: () => ({}),
      answer: (all) => overview(all, { node: undefined, name: undefined }),
    }),
    frame({
      method: 'plugins.logs',
      isStream: true,
      commands: ['plugin logs'],
      examples: ['logs of the plugin {name}'],
      nouns: [`${LOG_WORDS}, error`],
      also: ABOUT_LOGS,
      slots: { name },
      input: ({ name }) => ({ name, on: [], lines: 50, follow: false }),
      answer: (lines, { name }) => ({
        text: `${name} ${lines.length === 0 ? 'has logged nothing.' : `last logged: ${lines.at(-1)?.text ?? ''}`}`,
        rows: lines.map(({ node, text }) => ({ node, text })),
      }),
    }),
    frame({
      method: 'plugins.rollback',
      commands: ['plugin rollback'],
      examples: ['roll back the plugin {name}'],
      verbs: 'roll back, rollback, revert, downgrade, go back, put back, undo',
      also: EARLIER_WORDS,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ({ manifest }) => ({ text: `${manifest.name} returns to version ${manifest.version}.` }),
    }),
    frame({
      method: 'plugins.resume',
      commands: ['plugin resume'],
      examples: ['resume the plugin {name}'],
      verbs: 'resume, enable, re-enable, reenable, reactivate, unpause, start, turn on, switch on, bring back, revive, activate, unsuspend, wake up',
      also: 'again, back, up, crashed, suspended, on, running',
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ({ manifest }) => ({ text: `${manifest.name} starts again.` }),
    }),
    frame({
      method: 'plugins.authors',
      commands: ['plugin authors'],
      examples: ['list the plugin authors'],
      nouns: [PLUGIN.nouns, 'author, publisher, signer, sign, signing key'],
      also: 'trust, allowed, known, revoked',
      input: () => ({}),
      answer: (authors) => ({
        text: listing(
          'plugin author',
          authors.map(({ name, status }) => `${name} (${status})`),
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
      command: ({ name, node }) => ['plugin', 'remove', name, ...optionWords('--on', node)],
    }),
    commandFrame({
      method: 'plugins.install',
      commands: ['plugin install'],
      examples: ['install the plugin {name} on {node}'],
      verbs: 'install, add, deploy, put',
      also: 'onto, too, also, as well',
      slots: { name: { ...name, type: { ...PLUGIN, unlisted: /^\.{0,2}\// } }, node: { type: 'node', isRequired: true } },
      command: ({ name, node }) => ['plugin', 'install', name, '--on', node],
    }),
  ],
};
