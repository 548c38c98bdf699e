/** The menus of the one-switch interface, built from the same commands and sentences as the speech grammar. */
import { type Grammar, nextWords } from '../common/grammar.ts';
import {
  ALL_NODES,
  COMMAND_NAMES,
  type CommandName,
  COMMANDS,
  type Group,
  labelOf,
  type Request,
  WORDS,
} from './command-table.ts';
import { type Context, type Event, requestLabel, type State } from './machine.ts';
import { MESSAGES } from './messages.ts';

/** The most items in one menu. A longer menu is split into ranges. */
const ITEMS_MAX = 12;
const CHALLENGE_ITEMS = 4;

export type MenuItem = { readonly label: string } & (
  | { readonly event: Event<never> }
  | { readonly open: () => readonly MenuItem[] }
);

/**
 * Returns the switch menu for the dialogue's state. The main menu's items keep their positions as the dialogue and the
 * mesh change, and `nodes` are in the order of joining, so a learned number of steps stays right.
 */
export function menuFor(state: State<unknown>, context: Context, nodes: readonly string[]): readonly MenuItem[] {
  const { settings, phrasebook } = context;
  const { language } = settings;
  const messages = MESSAGES[language];
  const select = (label: string, request: Request): MenuItem => ({ label, event: { type: 'selected', request } });
  const say = (label: string, text: string): MenuItem => ({ label, event: { type: 'heard', text, confidence: 1 } });
  const submenu = (label: string, items: () => readonly MenuItem[]): MenuItem => ({
    label,
    open: () => inRanges(items(), messages.range),
  });
  const itemOf = (command: CommandName): MenuItem => {
    const label = labelOf(command, language);
    if (COMMANDS[command].sentence === undefined) return select(label, { command });
    const all = select(messages.allNodes, { command, node: ALL_NODES });
    const each = nodes.map((node) => select(node, { command, node }));
    return submenu(label, () => (COMMANDS[command].group === 'query' ? [all, ...each] : [...each, all]));
  };
  const inGroup = (group: Group): MenuItem[] =>
    COMMAND_NAMES.filter((name) => COMMANDS[name].group === group).map(itemOf);
  const continuations = (grammar: Grammar, chosen: readonly string[]): MenuItem[] =>
    nextWords(grammar, chosen).map((word) =>
      word === ''
        ? say(messages.finish, chosen.join(' '))
        : submenu(word, () => continuations(grammar, [...chosen, word])),
    );
  /**
   * Builds the menu item of a template, skipping words that leave no choice. If a slot has no names, the words before
   * it are sent as the sentence, and the mesh answers.
   */
  const operation = (label: string, template: string, chosen: readonly string[]): MenuItem => {
    const next = nextWords({ templates: [template], lists: phrasebook.sentences.lists }, chosen);
    const [only = ''] = next;
    if (next.length > 1)
      return submenu(label, () =>
        next.map((word) =>
          word === '' ? say(messages.finish, chosen.join(' ')) : operation(word, template, [...chosen, word]),
        ),
      );
    return only === '' ? say(label, chosen.join(' ') || label) : operation(label, template, [...chosen, only]);
  };
  const topics = (): MenuItem[] =>
    [...Map.groupBy(phrasebook.menu, ({ topic }) => topic)].map(([topic, items]) =>
      submenu(topic, () => items.map(({ label, template }) => operation(label, template, []))),
    );
  const cancel = select(messages.cancel, { command: 'stop' });

  const { pending } = state;
  if (pending?.kind === 'choice')
    return [
      ...pending.choices.map((choice) => select(requestLabel(choice, language), choice)),
      cancel,
      itemOf('repeat'),
    ];
  if (pending?.kind === 'node') return [cancel, itemOf(pending.command)];
  if (pending?.kind === 'challenge') {
    // Cancel comes first, so that a stuck or repeated press never confirms.
    const { challenge } = WORDS[language];
    const from = challenge.indexOf(pending.words[0] ?? '');
    const words = challenge.filter((_, index) => index % CHALLENGE_ITEMS === from % CHALLENGE_ITEMS);
    return [cancel, ...words.map((word) => say(word, word)), itemOf('repeat')];
  }
  const { phrases } = settings;
  return [
    ...inGroup('mesh'),
    itemOf('more'),
    ...(['query', 'change', 'approval'] as const).map((group) => submenu(messages.menu[group], () => inGroup(group))),
    itemOf('repeat'),
    ...(phrasebook.menu.length > 0 ? [submenu(messages.menu.features, topics)] : []),
    ...(phrasebook.sentences.templates.length > 0
      ? [submenu(messages.menu.sentences, () => continuations(phrasebook.sentences, []))]
      : []),
    submenu(messages.menu.setting, () => [...inGroup('setting'), itemOf('privacy'), itemOf('help')]),
    ...(phrases.length > 0
      ? [submenu(messages.menu.phrases, () => phrases.map(({ phrase }) => say(phrase, phrase)))]
      : []),
  ];
}

function inRanges(items: readonly MenuItem[], label: (first: string, last: string) => string): readonly MenuItem[] {
  if (items.length <= ITEMS_MAX) return items;
  const size = Math.ceil(Math.sqrt(items.length));
  return Array.from({ length: Math.ceil(items.length / size) }, (_, index) => {
    const range = items.slice(index * size, (index + 1) * size);
    return { label: label(range[0]?.label ?? '', range.at(-1)?.label ?? ''), open: () => inRanges(range, label) };
  });
}
