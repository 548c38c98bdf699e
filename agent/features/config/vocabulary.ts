/** Sentences about settings. */
import { isWithin, listOf, momentWords, rangeWords, unknownFor } from '#agent/platform/answers.ts';
import { type Answer, frame, type NameType, type TimeRange, type Vocabulary } from '#agent/platform/vocabulary.ts';
import type { ChangeView } from './contract.ts';

const SETTING: NameType = {
  nouns: 'setting, option, config, configuration, value, parameter',
  list: async (api) => (await api.call('config.get', {})).nodes.flatMap(({ settings }) => settings.map(({ key }) => key)),
  aliases: (key) => (key === 'log_level' ? ['logging level', 'loglevel'] : key.startsWith('objects.') ? [key.replace('objects', 'store')] : []),
  unlisted: /^[a-z]+(_[a-z]+)+$/,
};
const key = { type: SETTING, isRequired: true } as const;
const node = { type: 'node' } as const;
const CONFIG = 'config, configuration, setting, configured';
const EVERYWHERE = 'all nodes, every node, everywhere, mesh, whole mesh, mesh-wide, all machines';
const CHANGES = 'history, change, modified, edited, touched';
const WHEN = 'when, last, latest, recent, log, made';
const by = 'a sentence';

const shown = (value: unknown): string => (value === null ? 'not set' : typeof value === 'string' ? value : JSON.stringify(value));
const changed = ({ change }: { readonly change: { readonly version: number } | null }): { text: string } => ({
  text: change === null ? 'Nothing to change.' : `The change is version ${String(change.version)}; \`robonet config history\` shows whether it was applied.`,
});

function historyAnswer(changes: readonly ChangeView[], { key, range }: { readonly key?: string; readonly range: TimeRange | undefined }): Answer {
  const rows = changes
    .filter(({ at, edits }) => isWithin(at, range) && (key === undefined || edits.some((edit) => edit.key === key)))
    .map(({ version, at, by, state, edits }) => ({
      version,
      time: momentWords(at),
      by,
      state,
      change: listOf(
        edits.map((edit) => `${edit.key} to ${shown(edit.to)}`),
        3,
      ),
    }));
  const [last] = rows;
  const text =
    last === undefined
      ? `No change of ${key ?? 'a setting'} is recorded${rangeWords(range)}.`
      : `The latest change${rangeWords(range)} was by ${last.by} on ${last.time}: ${last.change} (${last.state}).`;
  return { text, rows: rows.slice(0, 20) };
}

export const vocabulary: Vocabulary = {
  topic: 'settings of the mesh',
  frames: [
    frame({
      method: 'config.get',
      commands: ['config get', 'config explain'],
      examples: ['what is the setting {key} [on {node}]', 'what is the log level [on [the] {node}]'],
      nouns: [`${CONFIG}, what, which, show, get, value, set, tell, check, explain, why, how many, current, level`],
      also: 'using, use, come, effect, allowed, limit, running',
      slots: { key, node },
      input: ({ key, node }) => ({ key, node }),
      answer: ({ nodes, unreachable }, { key }) => {
        const rows = nodes.flatMap(({ node, settings }) => settings.map((one) => ({ node, key: one.key, value: shown(one.value), from: one.source })));
        const values = [...Map.groupBy(rows, ({ value }) => value)].map(([value, group]) => `${value} on ${listOf(group.map(({ node }) => node))}`);
        return { text: `${key} is ${values.join('; ') || 'unknown'}.${unknownFor(unreachable)}`, rows };
      },
    }),
    frame({
      method: 'config.get',
      commands: ['config get'],
      examples: ['(show [me]|list) the (configuration|settings) [of {node}]'],
      nouns: [CONFIG],
      also: 'effect, effective, active, value',
      slots: { node },
      input: ({ node }) => ({ node }),
      answer: ({ nodes: [first], unreachable }) => {
        const rows = (first?.settings ?? []).map(({ key, value, source }) => ({ key, value: shown(value), from: source }));
        const own = rows.filter(({ from }) => from !== 'default').map(({ key }) => key);
        return {
          text:
            first === undefined
              ? unknownFor(unreachable).trim()
              : `On ${first.node}, ${own.length === 0 ? 'all settings have their defaults' : `these differ from the defaults: ${listOf(own)}`}.`,
          rows,
        };
      },
    }),
    frame({
      method: 'config.history',
      commands: ['config history'],
      examples: ['(show [me]|list) the configuration (history|changes) [{range}]', 'who changed the (configuration|settings) [{range}]'],
      nouns: [CONFIG, CHANGES],
      also: WHEN,
      slots: { range: { type: 'range' } },
      input: () => ({}),
      answer: historyAnswer,
    }),
    frame({
      method: 'config.history',
      commands: ['config history'],
      examples: ['who changed the setting {key} [{range}]'],
      nouns: [`${CHANGES}, who set`],
      also: WHEN,
      slots: { key, range: { type: 'range' } },
      input: () => ({}),
      answer: historyAnswer,
    }),
    frame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['set {key} to {value} [on {node}]'],
      verbs: 'set, config set, change, switch, put, turn, raise, lower, increase, decrease, reduce, bump, configure',
      also: `${EVERYWHERE}, back, up to, down to`,
      slots: { key, node, value: { type: 'word', isRequired: true, after: 'to, =, at, as' } },
      input: ({ key, node, value }) => ({ edits: [{ key, node, text: value }], by }),
      answer: changed,
    }),
    frame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['turn on debug logging [on {node}]'],
      verbs: 'turn on, switch on, enable',
      nouns: ['debug, verbose', 'logging, log'],
      also: EVERYWHERE,
      slots: { node },
      input: ({ node }) => ({ edits: [{ key: 'log_level', node, text: 'debug' }], by }),
      answer: changed,
    }),
    frame({
      method: 'config.change',
      commands: ['config unset'],
      examples: ['unset the setting {key} [on {node}]'],
      verbs: 'unset, reset',
      also: 'default, its, back',
      slots: { key, node },
      input: ({ key, node }) => ({ edits: [{ key, node }], by }),
      answer: changed,
    }),
    frame({
      method: 'config.change',
      commands: ['config rollback'],
      examples: ['roll back the last configuration change'],
      verbs: 'roll back, rollback, undo, revert',
      nouns: [CONFIG],
      also: 'last, latest, previous, most recent, change, version, that',
      input: () => ({ rollBackTo: 'previous' as const, by }),
      answer: changed,
    }),
    frame({
      method: 'config.change',
      commands: ['node rename'],
      examples: ['rename {node} to {name}'],
      verbs: 'rename',
      also: 'node',
      slots: { node: { type: 'node', isRequired: true }, name: { type: 'word', isRequired: true, after: 'to, as' } },
      input: ({ node, name }) => ({ edits: [{ key: 'name', node, text: name }], by }),
      answer: changed,
    }),
  ],
};
