/**
 * Every phrase that has a meaning, made from the declarations of verbs, from the names, skills and labels of the mesh, and from a few words of English. What is not in it is not guessed.
 */
import type { Adjective, Speech, Unit } from '#agent/features/queries/declarations/question.ts';
import { operationOf, type OperationName } from '#mesh/approvals/catalogue.ts';
import { WHEN_WORDS } from './read-when.ts';
import { BUILT_IN, named, type Verbs } from '#agent/features/plans/verbs.ts';

type Plain = 'all' | 'nodes' | 'one' | 'count' | 'anomalies' | 'most' | 'least' | 'free' | 'top' | 'sort' | 'percent' | 'gigabytes' | 'cores';

/** What a phrase says. */
export type Meaning =
  | { readonly kind: 'filler' | Plain }
  | { readonly kind: 'question' | 'default'; readonly question: string }
  | { readonly kind: 'adjective'; readonly question: string; readonly adjective: Adjective }
  | { readonly kind: 'extreme'; readonly question: string; readonly order: 'top' | 'bottom' }
  | { readonly kind: 'compare'; readonly is: '>' | '>=' | '<'; readonly question: string | null }
  | { readonly kind: 'unit'; readonly question: string }
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'name'; readonly name: string }
  | { readonly kind: 'need'; readonly term: string }
  /** Files that a node has given a name. */
  | { readonly kind: 'folder'; readonly folder: string }
  | { readonly kind: 'change'; readonly word: string; readonly risk: string };

/** What of the mesh is spoken of. */
export interface Surroundings {
  readonly names: readonly string[];
  /** Skills, labels as `room=attic`, and named folders as `folder=camera-clips`. */
  readonly skills: readonly string[];
}

/** Words that change nothing about what is asked. */
const FILLERS =
  "a an the of on for to at is are am was does do did has have having me my us please can could would will you i want like see show list tell give get find display print which what who how and then also that there any with in by their its they run perform make now currently does each's between from about report measure sort use uses used using run runs running left cpu machine's anything each mesh whole read".split(
    ' ',
  );

const WORDS: Readonly<Record<Plain, readonly string[]>> = {
  all: ['all', 'every', 'everywhere', 'everything', 'everybody', 'each'],
  nodes: ['nodes', 'machines', 'boards', 'computers', 'devices', 'hosts'],
  one: ['node', 'machine', 'board', 'computer', 'device', 'host', 'one'],
  count: ['how many', 'count', 'number of'],
  anomalies: [
    'anomalies',
    'anomaly',
    'unusual',
    'anything unusual',
    'outliers',
    'differences',
    'difference',
    'differs',
    'differ',
    'different',
    'compare',
    'odd',
  ],
  most: ['most'],
  least: ['least'],
  free: ['free', 'left'],
  top: ['top'],
  sort: ['sort', 'rank', 'order'],
  percent: ['%', 'percent'],
  gigabytes: ['gb', 'gib', 'gigabytes', 'gigabyte'],
  cores: ['cores', 'core', 'processors', 'cpus'],
};

const NUMBERS = ['one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten'];

/** Words of change, with the command that they come nearest to: its class is told, and nothing is done. */
const CHANGES: readonly (readonly [nearest: OperationName, words: string])[] = [
  ['wipe', 'wipe erase format delete destroy clean clear purge overwrite empty reset reflash flash'],
  ['reboot', 'reboot restart power-cycle'],
  ['shutdown', 'shutdown shut power turn switch stop halt suspend kill terminate end unplug disable enable start'],
  ['agent-push', 'update upgrade install uninstall deploy push patch downgrade'],
  ['member-remove', 'remove forget evict kick drop leave join add invite'],
  ['member-bar', 'bar ban block unbar'],
  ['policy-set', 'close set change rename move copy write edit approve deny allow configure create rotate promote migrate'],
];

export class Lexicon {
  readonly verbs: Verbs;
  readonly #meanings = new Map<string, Meaning>();

  constructor({ names, skills }: Surroundings, verbs = BUILT_IN) {
    this.verbs = verbs;
    this.#add({ kind: 'filler' }, 'how much', ...FILLERS);
    for (const [kind, phrases] of Object.entries(WORDS)) this.#add({ kind: kind as Plain }, ...phrases); // the keys of WORDS
    for (const [place, word] of NUMBERS.entries()) if (place > 0) this.#add({ kind: 'number', value: place + 1 }, word);
    this.#add({ kind: 'compare', is: '>', question: null }, 'more than', 'over', 'above', 'greater than');
    this.#add({ kind: 'compare', is: '>=', question: null }, 'at least');
    this.#add({ kind: 'compare', is: '<', question: null }, 'less than', 'under', 'below', 'fewer than');
    for (const { name, speech = {} } of verbs.questions) this.#addQuestion(name, speech);
    this.#addMesh(names, skills);
    for (const [operation, words] of CHANGES)
      for (const word of words.split(' ')) this.#add({ kind: 'change', word, risk: operationOf(operation)?.risk ?? 'policy' }, word);
  }

  get(phrase: string): Meaning | undefined {
    return this.#meanings.get(phrase);
  }

  /** How people speak of a question. */
  speechOf(question: string): Speech {
    return named(this.verbs.questions, question)?.speech ?? {};
  }

  /** What "more than" and "most" count of a question, if anything. */
  unitOf(question: string): Unit | undefined {
    return named(named(this.verbs.questions, question)?.columns ?? [], this.speechOf(question).measure)?.unit;
  }

  /** Single words, for suggestions. */
  words(): readonly string[] {
    return [...this.#meanings]
      .flatMap(([phrase, { kind }]) => (kind === 'change' || kind === 'filler' || phrase.length < 3 ? [] : [phrase]))
      .concat(WHEN_WORDS);
  }

  #add(meaning: Meaning, ...phrases: readonly string[]): void {
    for (const phrase of phrases) this.#meanings.set(phrase, meaning);
  }

  #addQuestion(question: string, { nouns = [], adjectives = [], most = [], least = [], above = [], below = [], implied = [], units = [] }: Speech): void {
    this.#add({ kind: 'question', question }, question, question.replaceAll('-', ' '), ...nouns);
    this.#add({ kind: 'default', question }, ...implied);
    this.#add({ kind: 'compare', is: '>', question }, ...above);
    this.#add({ kind: 'compare', is: '<', question }, ...below);
    for (const adjective of adjectives) {
      this.#add({ kind: 'adjective', question, adjective }, ...adjective.says);
      // "How hot is …" asks for the value, whatever it is.
      this.#add({ kind: 'question', question }, ...adjective.says.map((word) => `how ${word}`));
    }
    this.#add({ kind: 'extreme', question, order: 'top' }, ...most);
    this.#add({ kind: 'extreme', question, order: 'bottom' }, ...least);
    this.#add({ kind: 'unit', question }, ...units);
  }

  #addMesh(names: readonly string[], skills: readonly string[]): void {
    this.#add({ kind: 'need', term: 'gpu' }, 'gpu', 'gpus');
    for (const arch of ['arm64', 'x64']) this.#add({ kind: 'need', term: `arch=${arch}` }, arch);
    // What members call themselves, and what they say that they can do, takes no word's meaning away: one called "all" would stand for everybody.
    const ours = new Set(this.#meanings.keys());
    const add = (meaning: Meaning, ...phrases: readonly string[]): void => {
      this.#add(meaning, ...phrases.filter((phrase) => !phrase.split(' ').every((word) => ours.has(word) || /^\d+$/.test(word))));
    };
    for (const skill of skills) {
      const [key = '', value] = skill.toLowerCase().split('=');
      if (key === 'folder' && value !== undefined) {
        const spoken = value.replaceAll('-', ' ');
        add({ kind: 'folder', folder: value }, value, spoken, `${spoken} folder`, `folder ${spoken}`);
      } else if (key === 'skill' && value !== undefined) add({ kind: 'need', term: skill }, `skill ${value}`, `skill ${value.replaceAll('-', ' ')}`);
      else if (value !== undefined) add({ kind: 'need', term: skill }, `in the ${value}`, `in ${value}`, `${key} ${value}`, skill.toLowerCase());
      else {
        const spoken = key.replaceAll('-', ' ');
        const short = spoken.split(' ')[0] ?? spoken;
        add(
          { kind: 'need', term: skill },
          key,
          spoken,
          ...[spoken, short].flatMap((word) => [`${word} capability`, `${word} capabilities`, `${word} skill`, `${word} skills`]),
        );
      }
    }
    for (const name of names) add({ kind: 'name', name }, name.toLowerCase());
  }
}
