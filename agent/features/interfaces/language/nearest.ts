/** The command that is nearest to a sentence without a plan. Pure. */
import type { Feature } from '#agent/platform/feature.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import type { Said } from './fill-frame.ts';
import { type CompiledFrame, FILLER_KEYS, GENERAL_KEYS, isNameType, keyOf, type Names, stemOf } from './frame-words.ts';
import { changeVerbsOf } from './frames.ts';

const HOW_TO = /^(?:how to|(?:how )?(?:do|can|could|should) (?:i|we))(?= )/;

/** Other words for the last word of a command. */
const SYNONYMS: Readonly<Record<string, string>> = {
  ...{
    rm: 'delete remove erase wipe',
    remove: 'delete uninstall',
    forget: 'remove evict kick',
    revoke: 'delete remove',
    put: 'upload save',
    get: 'download',
  },
  ...{
    invite: 'add',
    bar: 'ban block',
    prune: 'purge clean',
    deny: 'reject',
    store: 'file object folder',
    node: 'machine pi',
    update: 'upgrade',
  },
};

interface CommandForms {
  readonly command: string;
  readonly words: readonly (readonly string[])[];
}

/** One word list of the frame at `position`, which has `listCount` of them. */
interface WordList {
  readonly position: number;
  readonly listCount: number;
  readonly role: 'verb' | 'noun' | 'name';
}

type Entry = readonly [word: string, list: WordList];
type FrameIndex = Readonly<Record<'byKey' | 'byVerb', ReadonlyMap<string, readonly Entry[]>>>;

const frameIndexes = new WeakMap<readonly CompiledFrame[], FrameIndex>();
const commandForms = new WeakMap<readonly string[], readonly CommandForms[]>();
const commandLists = new WeakMap<readonly Feature[], readonly string[]>();

/** Every command that can be run, such as "service stop". */
export function commandsOf(features: readonly Feature[]): readonly string[] {
  const namesOf = (prefix: string, { name, run, hidden, verbs = [] }: VerbSpec): readonly string[] =>
    hidden === true
      ? []
      : [...(run === undefined ? [] : [prefix + name]), ...verbs.flatMap((verb) => namesOf(`${prefix}${name} `, verb))];
  const commands =
    commandLists.get(features) ??
    features
      .flatMap((feature) => feature.commands?.(features) ?? [])
      .flatMap((group) =>
        group.commands.flatMap((command) => namesOf('parent' in group ? `${group.parent} ` : '', command)),
      );
  commandLists.set(features, commands);
  return commands;
}

export function nearestCommand(
  said: Said,
  frames: readonly CompiledFrame[],
  names: Names,
  commands: readonly string[],
): string | undefined {
  const grams = said.grams.flat();
  const keys = new Set([...said.keys].filter((key) => !FILLER_KEYS.question.has(key)));
  if (grams.some(({ text }) => said.lexicon.isName(text))) keys.add(keyOf('node'));
  for (const [type, list] of names)
    if (grams.some(({ typed }) => list.includes(typed))) keys.add(keyOf(type.nouns.split(',')[0] ?? ''));
  const keyList = [...keys].filter((key) => key.split(' ').length <= 2 && !GENERAL_KEYS.has(key));
  // Only the verb that the request begins with says what is wanted.
  const start = HOW_TO.exec(said.grams.map(([word]) => word?.text).join(' '))?.[0].split(' ').length ?? 0;
  const texts = said.grams[start]?.map(({ text }) => text) ?? [];
  const { byKey, byVerb } = indexOf(frames);
  const isOrder = texts.some((text) => changeVerbsOf(frames).has(text) || said.lexicon.get(text)?.kind === 'change');
  const saidLists = new Set(
    [...keyList.flatMap((key) => byKey.get(key) ?? []), ...texts.flatMap((text) => byVerb.get(text) ?? [])].map(
      ([, list]) => list,
    ),
  );
  const ofFrames = [...Map.groupBy(saidLists, ({ position }) => position)]
    .filter(([position, lists]) => {
      const isOfSameMood = (frames[position]?.verbs.size !== 0) === isOrder;
      return isOfSameMood && lists.some(({ role }) => role === (isOrder ? 'verb' : 'noun'));
    })
    .sort(([a], [b]) => a - b)
    .map(([position, lists]) => ({
      command: frames[position]?.frame.commands[0],
      score: lists.length - 0.8 * ((lists[0]?.listCount ?? 0) - lists.length),
    }));
  const ofCommands = formsOf(commands).map(({ command, words }) => {
    const hits = words.filter((forms) => forms.some((form) => keys.has(form))).length;
    const verb = words.at(-1) ?? [];
    const isVerbSaid = verb.some((form) => texts.includes(form));
    const fitsMood = isVerbSaid || (!isOrder && !changeVerbsOf(frames).has(verb[0] ?? '') && verb[0] !== 'rm');
    return { command, score: fitsMood ? 1.1 * hits - 1.1 * (words.length - hits) : 0 };
  });
  return [...ofFrames, ...ofCommands].filter(({ score }) => score > 0.3).sort((a, b) => b.score - a.score)[0]?.command;
}

function indexOf(frames: readonly CompiledFrame[]): FrameIndex {
  const known = frameIndexes.get(frames);
  if (known !== undefined) return known;
  const entries = frames.map(({ verbs, nouns, slots }, position) => {
    const lists = [...nouns, ...slots.filter(({ type }) => isNameType(type)).map(({ words }) => words)];
    const entriesOf = (words: Iterable<string>, role: WordList['role']): readonly Entry[] => {
      const list = { position, role, listCount: lists.length + Math.sign(verbs.size) };
      return [...words].map((word) => [word, list]);
    };
    return {
      keys: lists.flatMap((list, at) => entriesOf(list.keys(), at < nouns.length ? 'noun' : 'name')),
      verbs: entriesOf(verbs, 'verb'),
    };
  });
  const byWord = (kind: 'keys' | 'verbs'): FrameIndex['byKey'] =>
    Map.groupBy(
      entries.flatMap((one) => one[kind]),
      ([word]) => word,
    );
  const index = { byKey: byWord('keys'), byVerb: byWord('verbs') };
  frameIndexes.set(frames, index);
  return index;
}

/** For each word of a command, the keys that stand for it. Commands that are everyday words are left out. */
function formsOf(commands: readonly string[]): readonly CommandForms[] {
  const forms =
    commandForms.get(commands) ??
    commands
      .filter((command) => !/^(nodes?|run|do|ask|map|top)$/.test(command))
      .map((command) => ({
        command,
        words: command
          .split(' ')
          .map((word) => [word, ...(SYNONYMS[word]?.split(' ') ?? [])].flatMap((one) => [one, stemOf(one)])),
      }));
  commandForms.set(commands, forms);
  return forms;
}
