/** Sentences about settings. */
import { isWithin, listOf, momentWords, rangeWords, unknownFor } from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import {
  type Answer,
  type AnyFrame,
  ASKER,
  commandFrame,
  type Frame,
  frame,
  type FrameSlot,
  LATEST_WORDS,
  type NameType,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import type { ChangeInput, ChangeView } from './public/schemas.ts';

/**
 * The keys of the settings that sentences can name. They are listed here because the catalogue of settings loads the
 * contract of every feature. `vocabulary.test.ts` of the language feature compares the two.
 */
const KEYS = `discovery labels tasks_per_user log_level metrics.enabled logs.enabled objects.copies objects.nodes objects.grace objects.keep objects.purge_grace objects.capacity objects.daily_writes volumes.disk
  holds.limit holds.window images.insecure images.mirrors images.proxy
  ingress.proxy ingress.dns plugins.scripts plugins.on_violation forge.daily_tokens voice.language voice.alertNodes voice.quietHours voice.sttServer voice.ttsServer`;
/** The setting keys that are also everyday words. They name a setting only beside the word "setting". */
const PLAIN_KEYS = 'name class port interfaces peers skills folders tasks';
const ALIASES: Readonly<Record<string, readonly string[]>> = {
  log_level: [
    'logging level',
    'loglevel',
    'log levels',
    'verbosity',
    'log verbosity',
    'logging verbosity',
    'debug level',
    'level of logging',
    'level of logs',
    'level of log',
    'log lvl',
    'logs level',
  ],
  tasks_per_user: [
    'task limit',
    'task limit per user',
    'per user task limit',
    'tasks can a user run',
    'tasks can user run',
    'max tasks per user',
  ],
  'objects.copies': ['replication factor', 'number of copies', 'copy count'],
  'objects.keep': ['version retention'],
  'forge.daily_tokens': ['token limit', 'daily token limit'],
  'voice.quietHours': ['quiet hours'],
};
/**
 * The names of all settings. It is one constant because the parser keeps its index only while it gets the same array.
 */
const SETTING_NAMES = [...KEYS.split(/\s+/), ...PLAIN_KEYS.split(' ').map((plain) => `${plain} setting`)];
const SETTING: NameType = {
  nouns: 'setting, option, config, configuration, value, parameter, config key, config option, config value',
  list: () => Promise.resolve(SETTING_NAMES),
  aliases: (key) => [...(ALIASES[key] ?? []), key.replace(/^objects/, 'store'), key.split(' ').toReversed().join(' ')],
  unlisted: /^[a-z]+(_[a-z]+)+$|^(labels|folders|skills)\.[\w-]+$/,
  takesPrecedence: true,
};
const SWITCHES = {
  'metrics.enabled': 'metrics, metrics.enabled, metrics collection, metric recording',
  'logs.enabled': 'logs.enabled',
  'ingress.dns': 'ingress.dns, ingress dns, dns',
  'ingress.proxy': 'ingress.proxy, ingress proxy, proxy',
  'plugins.scripts': 'plugins.scripts, plugin scripts',
  discovery: 'discovery, mdns discovery',
};
const SWITCH_VALUES: Readonly<Record<string, string>> = { on: 'true', off: 'false' };
const LEVELS = {
  debug: 'debug, verbose',
  info: 'info, normal',
  notice: 'notice',
  warning: 'warning, warn',
  error: 'error',
};
const CLASSES = { edge: 'edge', server: 'server', laptop: 'laptop', auto: 'auto' };
const key = { type: SETTING, isRequired: true } as const;
const node = { type: 'node' } as const;
const CONFIG = 'config, configuration, setting, configured';
const EVERYWHERE =
  'all nodes, every node, everywhere, mesh, whole mesh, mesh-wide, all machines, every machine, cluster, whole cluster, cluster-wide, across, globally, everything, all';
const CHANGES =
  'history, change, modified, edited, touched, altered, tweaked, messed with, updated, changelog, revision';
const WHEN = `${LATEST_WORDS}, log, made, past, previous, version`;
const by = ASKER;

const keyOf = (name: string): string => name.replace(/ setting$/, '');
const shown = (value: unknown): string =>
  value === null ? 'not set' : typeof value === 'string' ? value : JSON.stringify(value);
const changed = ({ change }: { readonly change: { readonly version: number } | null }): { text: string } => ({
  text:
    change === null
      ? 'Nothing to change.'
      : `The change is version ${String(change.version)}; \`robonet config history\` shows whether it was applied.`,
});

function valueAnswer({ nodes, unreachable }: OutputOf<Api['config.get']>, key: string): Answer {
  const rows = nodes.flatMap(({ node, settings }) =>
    settings.map((one) => ({ node, key: one.key, value: shown(one.value), from: one.source })),
  );
  const values = [...Map.groupBy(rows, ({ value }) => value)].map(
    ([value, group]) => `${value} on ${listOf(group.map(({ node }) => node))}`,
  );
  const conflicts = nodes.flatMap(({ node, settings }) =>
    settings.flatMap(({ conflict }) => (conflict === null ? [] : [` Conflict on ${node}: ${conflict}.`])),
  );
  return { text: `${key} is ${values.join('; ') || 'unknown'}.${conflicts.join('')}${unknownFor(unreachable)}`, rows };
}

function historyAnswer(
  changes: readonly ChangeView[],
  { key, range }: { readonly key?: string; readonly range: TimeRange | undefined },
): Answer {
  const rows = changes
    .filter(
      ({ at, edits }) =>
        isWithin(at, range) && (key === undefined || edits.some((edit) => `${edit.key}.`.startsWith(`${keyOf(key)}.`))),
    )
    .map(({ version, at, by, state, edits }) => ({
      version,
      time: momentWords(at),
      by,
      state,
      change: listOf(
        edits.map((edit) => `${edit.key} to ${shown(edit.to)}${edit.layer === 'mesh' ? '' : ` for ${edit.layer}`}`),
        3,
      ),
    }));
  const [last] = rows;
  const text =
    last === undefined
      ? `No change of ${key ?? 'a setting'} is recorded${rangeWords(range)}; edits of a node's config.yaml are not recorded.`
      : `The latest change${rangeWords(range)} was by ${last.by} on ${last.time}: ${last.change} (${last.state}).`;
  return { text, rows: rows.slice(0, 20) };
}

/** A frame whose sentence shows the same plan as its command, with the consequences for apps and voters. */
function changeFrame<const Slots extends Readonly<Record<string, FrameSlot>> = Record<never, FrameSlot>>(
  declaration: Frame<'config.change', Slots>,
): AnyFrame {
  const plain = frame(declaration);
  return {
    ...plain,
    change(slots) {
      // These inputs do not depend on the time, and the change itself records who asks.
      const { by: _asker, ...input } = plain.input(slots, 0) as ChangeInput;
      return { name: 'config.change', input };
    },
  };
}

const toggle = (verbs: string, isOn: boolean): AnyFrame =>
  changeFrame({
    method: 'config.change',
    commands: ['config set'],
    examples: [`turn ${isOn ? 'on' : 'off'} {key} [on {node}]`],
    verbs,
    also: `${EVERYWHERE}, again, back, setting`,
    slots: { key: { type: { choices: SWITCHES }, isRequired: true }, node },
    input: ({ key, node }) => ({ edits: key.map((one) => ({ key: one, node, text: String(isOn) })), by }),
    answer: changed,
  });

/** The new node names that a speech recogniser is offered for a rename. */
const PLACES = `attic, balcony, barn, basement, bathroom, bedroom, cabin, cellar, closet, den, downstairs, garage, garden, greenhouse, hall, hallway,
  kitchen, loft, lounge, office, pantry, porch, shed, studio, study, upstairs, workshop`;

export const vocabulary: Vocabulary = {
  topic: 'settings of the mesh',
  frames: [
    frame({
      method: 'config.get',
      commands: ['config get', 'config explain'],
      examples: ['what is the setting {key} [on {node}]', 'what is the log level [on [the] {node}]'],
      nouns: [
        `${CONFIG}, what, which, show, get, value, set, tell, check, explain, why, how many, current, enabled, is, print, read, look up, where`,
      ],
      also: 'using, use, come, come from, effect, effective, allowed, limit, running, disabled, off, turned, default, kept, keep, maximum, max, debug, info, warning, error, same',
      slots: { key, node },
      input: ({ key, node }) => ({ key: keyOf(key), node }),
      answer: (settings, { key }) => valueAnswer(settings, keyOf(key)),
    }),
    frame({
      method: 'config.get',
      commands: ['config get'],
      examples: ['the setting {key} [on {node}]'],
      slots: { key, node },
      input: ({ key, node }) => ({ key: keyOf(key), node }),
      answer: (settings, { key }) => valueAnswer(settings, keyOf(key)),
    }),
    frame({
      method: 'config.get',
      commands: ['config get'],
      examples: ['is {key} enabled [on {node}]'],
      nouns: ['enabled, disabled, turned on, turned off, switched on, switched off'],
      slots: { key: { type: { choices: SWITCHES }, isRequired: true, isSingle: true }, node },
      input: ({ key: [key], node }) => ({ key, node }),
      answer: (settings, { key: [key = ''] }) => valueAnswer(settings, key),
    }),
    frame({
      method: 'config.get',
      commands: ['config get'],
      examples: ['are metrics on'],
      nouns: ['is, are', 'metrics on, metrics off, metrics being recorded, metrics being collected'],
      input: () => ({ key: 'metrics.enabled' }),
      answer: (settings) => valueAnswer(settings, 'metrics.enabled'),
    }),
    frame({
      method: 'config.get',
      commands: ['config get'],
      examples: ['is debug logging enabled [on {node}]'],
      nouns: ['is, how', 'debug logging, verbose logging, debug mode, verbose, debug'],
      also: 'enabled, disabled, off, turned, active, logging',
      slots: { node },
      input: ({ node }) => ({ key: 'log_level', node }),
      answer: (settings) => valueAnswer(settings, 'log_level'),
    }),
    frame({
      method: 'config.get',
      commands: ['config get'],
      examples: ['(show [me]|list) the (configuration|settings) [of {node}]'],
      nouns: [
        `${CONFIG}, changed from defaults, changed from default, from defaults, from default, overrides, preferences`,
      ],
      coversNegation: true,
      also: `effect, effective, active, value, full, complete, running, default, differ, different, non-default, custom, overridden, applied, use, using, option, like,
        diff, changed from default, customised, customized, file, everything, parameter, set up, current, in use, whole`,
      slots: { node },
      input: ({ node }) => ({ node }),
      answer: ({ nodes: [first], unreachable }) => {
        const rows = (first?.settings ?? []).map(({ key, value, source }) => ({
          key,
          value: shown(value),
          from: source,
        }));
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
      examples: [
        '(show [me]|list) the configuration (history|changes) [{range}]',
        'who changed the (configuration|settings) [{range}]',
      ],
      nouns: [CONFIG, `${CHANGES}, fiddled with, played with, edits, modification, adjusted`],
      also: `${WHEN}, who, lately`,
      slots: { range: { type: 'range' } },
      answer: historyAnswer,
    }),
    frame({
      method: 'config.history',
      commands: ['config history'],
      examples: ['who changed the setting {key} [{range}]'],
      nouns: [`${CHANGES}, who set`],
      also: `${WHEN}, who, to debug, to info, to warning, to error`,
      slots: { key, range: { type: 'range' } },
      answer: historyAnswer,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['set {key} to {value} [on {node}]'],
      verbs:
        'set, config set, change, switch, put, turn, raise, lower, increase, decrease, reduce, bump, configure, update, make, drop, adjust, modify, limit, cap, edit',
      also: `${EVERYWHERE}, back, up to, down to, only`,
      slots: { key, node, value: { type: 'word', isRequired: true, after: 'to, =, at, as' } },
      input: ({ key, node, value }) => ({
        edits: [{ key: keyOf(key), node, text: SWITCH_VALUES[value] ?? value }],
        by,
      }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['set the log level to {level} [on {node}]'],
      verbs: 'set, make, use, switch, change, put, turn, raise, lower, bump',
      nouns: [
        'level of logging, level of logs, logs to, logs back to, logging level, log level, log_level, loglevel, logging to, logging back to, verbosity',
      ],
      also: `${EVERYWHERE}, level, into, at, back`,
      slots: { level: { type: { choices: LEVELS }, isRequired: true, isSingle: true }, node },
      input: ({ level: [text], node }) => ({ edits: [{ key: 'log_level', node, text }], by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['turn on debug logging [on {node}]'],
      verbs: 'turn on, switch on, enable, activate, put, make, start, use, switch to',
      nouns: ['debug, verbose', 'logging, log, mode, debug, output'],
      also: `${EVERYWHERE}, level, into, more, extra, detailed`,
      slots: { node },
      input: ({ node }) => ({ edits: [{ key: 'log_level', node, text: 'debug' }], by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['turn off debug logging [on {node}]'],
      verbs: 'turn off, switch off, disable, stop',
      nouns: ['debug, verbose', 'logging, log, mode, debug, output'],
      also: `${EVERYWHERE}, again`,
      slots: { node },
      input: ({ node }) => ({ edits: [{ key: 'log_level', node, text: 'info' }], by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['keep {copies} copies of each file'],
      verbs: 'keep, store, want',
      nouns: ['copies, replicas', 'each file, every file, each object, every object, all files, everything'],
      also: 'store, in store',
      slots: { copies: { type: 'number', isRequired: true } },
      input: ({ copies }) => ({ edits: [{ key: 'objects.copies', text: String(copies) }], by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config set'],
      examples: ['set the class of {node} to {kind}'],
      verbs: 'set, change, make, mark, treat, declare, classify',
      also: 'class, node, device, as, into, back',
      slots: {
        node: { type: 'node', isRequired: true },
        kind: { type: { choices: CLASSES }, isRequired: true, isSingle: true },
      },
      input: ({ node, kind: [text] }) => ({ edits: [{ key: 'class', node, text }], by }),
      answer: changed,
    }),
    toggle('turn on, switch on, enable, activate', true),
    toggle('turn off, switch off, disable, deactivate', false),
    changeFrame({
      method: 'config.change',
      commands: ['config unset'],
      examples: ['unset the setting {key} [on {node}]', 'set {key} back to the default'],
      verbs: 'set, put, return, change, restore, revert, switch',
      nouns: ['to default, to its default, default'],
      also: 'back',
      slots: { key, node },
      input: ({ key, node }) => ({ edits: [{ key: keyOf(key), node }], by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config unset'],
      examples: ['unset the setting {key} [on {node}]'],
      verbs: 'unset, reset, clear',
      also: 'default, its, back, override',
      slots: { key, node },
      input: ({ key, node }) => ({ edits: [{ key: keyOf(key), node }], by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config unset'],
      examples: ['unset the setting {key} [on {node}]'],
      verbs: 'remove, delete, drop',
      nouns: ['override'],
      also: 'from',
      slots: { key, node },
      input: ({ key, node }) => ({ edits: [{ key: keyOf(key), node }], by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['config rollback'],
      examples: ['roll back the last configuration change'],
      verbs: 'roll back, rollback, undo, revert, go back, take back, put back, restore, reverse, cancel, back out',
      nouns: [CONFIG],
      also: `last, latest, previous, most recent, recent, change, edit, update, version, that, i made, one, way, how, they were, it was, before, old, earlier, just made,
        i just made, i did, what i did, modification, tweak`,
      input: () => ({ rollBackTo: 'previous' as const, by }),
      answer: changed,
    }),
    changeFrame({
      method: 'config.change',
      commands: ['node rename'],
      examples: ['rename [the] {node} to {name}', 'change the name of [the] {node} to {name}'],
      verbs: 'rename, change name',
      also: 'node',
      slots: {
        node: { type: 'node', isRequired: true, isSingle: true },
        name: { type: 'word', isRequired: true, after: 'to, as', spoken: PLACES },
      },
      input: ({ node, name }) => ({ edits: [{ key: 'name', node, text: name }], by }),
      answer: changed,
    }),
    commandFrame({
      method: 'config.change',
      commands: ['node label'],
      examples: ['label {node} with {label} = {value}'],
      verbs: 'label, tag',
      also: 'node',
      slots: {
        node: { type: 'node', isRequired: true },
        label: { type: 'word', isRequired: true, after: 'with, as' },
        value: { type: 'word', isRequired: true, after: '=' },
      },
      command: ({ node, label, value }) => ['node', 'label', node, `${label}=${value}`],
    }),
  ],
  progress: {
    'config.change': async ({ change }, _, { api }) => {
      if (change === null) return 'done';
      await api.call('config.await', { version: change.version });
      const { state = 'running' } = (await api.call('config.history', {})).find(({ id }) => id === change.id) ?? {};
      return state === 'applied'
        ? 'done'
        : state === 'running'
          ? state
          : { failure: `the change of the settings was ${state}` };
    },
  },
};
