/**
 * Every phrase that has a meaning, made from the questions that nodes answer, from the names, skills and labels of the mesh, and from a few words of English. What is not in it is not guessed.
 */
import type { QuestionName } from '#agent/questions/registry.ts';
import { type Adjective, SPEECH, type Speech } from '#agent/questions/speech.ts';
import { operationOf, type OperationName } from '#mesh/approvals/catalogue.ts';
import { WHEN_WORDS } from './read-when.ts';

type Plain = 'all' | 'nodes' | 'one' | 'count' | 'anomalies' | 'most' | 'least' | 'free' | 'top' | 'sort' | 'percent' | 'gigabytes' | 'cores';

/** What a phrase says. */
export type Meaning =
  | { readonly kind: 'filler' | Plain }
  | { readonly kind: 'question' | 'default'; readonly question: QuestionName }
  | { readonly kind: 'adjective'; readonly question: QuestionName; readonly adjective: Adjective }
  | { readonly kind: 'extreme'; readonly question: QuestionName; readonly order: 'top' | 'bottom' }
  | { readonly kind: 'compare'; readonly is: '>' | '>=' | '<'; readonly question: QuestionName | null }
  | { readonly kind: 'unit'; readonly question: QuestionName }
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

/** See the header. */
export class Lexicon {
  readonly #meanings = new Map<string, Meaning>();

  constructor({ names, skills }: Surroundings) {
    this.#add({ kind: 'filler' }, 'how much', ...FILLERS);
    for (const [kind, phrases] of Object.entries(WORDS)) this.#add({ kind: kind as Plain }, ...phrases); // the keys of WORDS
    for (const [place, word] of NUMBERS.entries()) if (place > 0) this.#add({ kind: 'number', value: place + 1 }, word);
    this.#add({ kind: 'compare', is: '>', question: null }, 'more than', 'over', 'above', 'greater than');
    this.#add({ kind: 'compare', is: '>=', question: null }, 'at least');
    this.#add({ kind: 'compare', is: '<', question: null }, 'less than', 'under', 'below', 'fewer than');
    this.#add({ kind: 'compare', is: '>', question: 'temperature' }, 'hotter than', 'warmer than');
    this.#add({ kind: 'compare', is: '<', question: 'temperature' }, 'cooler than', 'colder than');
    this.#add({ kind: 'default', question: 'health' }, 'check', 'how is', 'how are', 'ok', 'okay', 'healthy', 'fine', 'problems');
    this.#add({ kind: 'default', question: 'security' }, 'scan', 'audit');
    for (const [question, speech] of Object.entries(SPEECH)) this.#addQuestion(question as QuestionName, speech); // the keys of SPEECH
    this.#addMesh(names, skills);
    for (const [operation, words] of CHANGES)
      for (const word of words.split(' ')) this.#add({ kind: 'change', word, risk: operationOf(operation)?.risk ?? 'policy' }, word);
  }

  get(phrase: string): Meaning | undefined {
    return this.#meanings.get(phrase);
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

  #addQuestion(question: QuestionName, { nouns, adjectives = [], most = [], least = [], units = [] }: Speech): void {
    this.#add({ kind: 'question', question }, question, ...nouns);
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
