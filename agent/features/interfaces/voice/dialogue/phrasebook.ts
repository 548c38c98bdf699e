/** What one user can say on one mesh: builds the recogniser's grammars, and turns a transcript into requests. */
import type { SpeechGrammar } from '#agent/features/interfaces/language/contract.ts';
import { accepts, type Grammar, listsIn, nextWords, plainWords, wordsOf } from '../common/grammar.ts';
import type { UserSettings } from '../common/settings.ts';
import {
  ALL_NODES,
  COMMAND_NAMES,
  type CommandName,
  COMMANDS,
  type Group,
  phrasesOf,
  type Request,
  WORDS,
} from './command-table.ts';
import { DECOYS } from './decoys.ts';
import { spokenForms, withNamesBySound } from './node-names.ts';

export type Reaction = 'yes' | 'no' | 1 | 2 | 3;

const HESITATIONS = /\b(?:u+[mh]+|erm?|e+h+m*|please|por favor)\b/g;
const INTERRUPTIONS: readonly CommandName[] = ['stop', 'repeat', 'slower', 'faster'];
const SHORT_ORDER_WORDS_MAX = 4;
const POLITE = "please | (can | could | would) you [please] | go ahead and | (i want | i need | i'd like) to";
const ENDINGS = 'please | now | right now | for me';

export class Phrasebook {
  readonly #settings: UserSettings;
  readonly #words: (typeof WORDS)['en'];
  readonly #forms: ReadonlyMap<string, readonly string[]>;
  /** The sentences of `robonet do`, which are English. */
  readonly sentences: Grammar;
  readonly menu: NonNullable<SpeechGrammar['menu']>;
  /** The templates of `sentences` that change something. */
  readonly #orders: readonly string[];
  /** The vocabulary for decoding in free word order. Undefined in languages that have no `robonet do` sentences. */
  readonly #freeWords: readonly string[] | undefined;
  readonly #phrasings: readonly string[] | undefined;

  constructor(settings: UserSettings, nodes: readonly string[], sentences: SpeechGrammar) {
    this.#settings = settings;
    this.#words = WORDS[settings.language];
    const { all, yes, no, numbers, articles } = this.#words;
    const reserved = [...this.#phrases(COMMAND_NAMES), ...all, ...yes, ...no, ...numbers, ...articles, 'node'];
    this.#forms = spokenForms(nodes, new Set(reserved.join(' ').split(' ')));
    const entries = Object.entries({ ...sentences.lists, node: [...this.#forms.keys()] });
    const lists = Object.fromEntries(
      entries
        .map(
          ([name, phrases]) => [name, [...new Set(phrases.map(plainWords))].filter((phrase) => phrase !== '')] as const,
        )
        .filter(([name, phrases]) => /^[a-z0-9]+$/.test(name) && phrases.length > 0),
    );
    const templates = (settings.language === 'en' ? sentences.templates : [])
      .map(({ template, changes }) => ({ template: template.replaceAll(/[^a-z0-9' ()[\]{}|]/g, ' '), changes }))
      .filter(({ template }) => listsIn(template).every((name) => name in lists));
    this.sentences = { templates: templates.map(({ template }) => template), lists };
    this.#orders = templates.filter(({ changes }) => changes).map(({ template }) => template);
    const { words } = DECOYS[settings.language];
    this.#freeWords =
      templates.length === 0 ? undefined : [...new Set([...(sentences.words ?? []), ...words.split(/\s+/)])];
    this.#phrasings = templates.length === 0 ? undefined : sentences.phrasings;
    this.menu = settings.language === 'en' ? (sentences.menu ?? []) : [];
  }

  /**
   * Returns the grammar of every request. A node may come before or after its command, and articles and prepositions
   * may be left out.
   */
  #requestGrammar(): Grammar {
    const { show, articles, prepositions, all, allExplicitly } = this.#words;
    const either = (phrases: readonly string[]): string => phrases.join(' | ');
    const inGroup = (...groups: readonly Group[]): string =>
      either(this.#phrases(COMMAND_NAMES.filter((name) => groups.includes(COMMANDS[name].group))));
    const node = this.#forms.size > 0 ? ['{node}'] : [];
    const target = either([...node, ...all]);
    const changed = `[${either(prepositions)}] [${either(articles)}] (${either([...node, ...allExplicitly])})`;
    const { negations, strays, talk } = DECOYS[this.#settings.language];
    const lead = `[${either(show)}] [${either(articles)}]`;
    return {
      lists: this.sentences.lists,
      templates: [
        `${lead} (${inGroup('query', 'mesh')}) [[${either(prepositions)}] (${target})]`,
        `(${target}) [${inGroup('query')} | ${this.#phrases(['status'])[0]}]`,
        `(${inGroup('change')}) [${changed}]`,
        ...node.map((name) => `${name} (${inGroup('change')})`),
        `(${negations}) (${either([inGroup('change'), ...(this.#orders.length > 0 ? ['restart', 'stop', 'update', 'run'] : [])])}) [${changed} | it | anything]`,
        ...(this.#orders.length > 0
          ? [`[${negations} | ${strays} | ${POLITE}] (${either(this.#orders)}) [${ENDINGS}]`]
          : []),
        ...talk,
        inGroup('approval', 'setting', 'control'),
        ...this.#settings.phrases.flatMap(({ phrase }) => plainWords(phrase) || []),
        ...this.sentences.templates,
      ],
    };
  }

  /**
   * Returns the grammar for speech that is known to be addressed to the mesh, as after push-to-talk. The wake phrase is
   * optional.
   */
  directGrammar(): Grammar {
    const { templates, lists } = this.#requestGrammar();
    return {
      templates: [`[${this.#words.wake}] (${templates.join(' | ')})`],
      lists,
      words: this.#freeWords,
      phrasings: this.#phrasings,
    };
  }

  /**
   * Returns the grammar for overheard speech, in which a request must begin with the wake phrase. The `followUps`
   * commands need no wake phrase.
   */
  wakeGrammar(followUps: readonly CommandName[] = []): Grammar {
    return {
      ...this.#requestGrammar(),
      prefix: this.#words.wake,
      unprefixed: this.#phrases(followUps),
      words: this.#freeWords,
      phrasings: this.#phrasings,
    };
  }

  choiceGrammar(): Grammar {
    const { templates, lists } = this.#requestGrammar();
    return { templates: [...templates, ...this.#reactions()], lists };
  }

  interruptionGrammar(isChoosing: boolean, hasMore: boolean): Grammar {
    return {
      templates: [
        ...this.#phrases(hasMore ? [...INTERRUPTIONS, 'more'] : INTERRUPTIONS),
        ...(isChoosing ? this.#reactions() : this.#words.no),
      ],
      lists: {},
    };
  }

  /**
   * Returns the grammar for a confirmation. It has every challenge word, so that a recording of another challenge is
   * recognised as a different challenge.
   */
  challengeGrammar(): Grammar {
    const { challenge, yes, no } = this.#words;
    return {
      templates: ['{word} [{word}] [{word}] [{word}]', ...yes, ...no, ...this.#phrases(['stop', 'repeat', 'slower'])],
      lists: { word: challenge },
    };
  }

  /** Returns the transcript after its leading wake phrase, or undefined if it does not begin with the wake phrase. */
  afterWakePhrase(text: string): string | undefined {
    return this.#words.wakePattern.test(text) ? text.replace(this.#words.wakePattern, '') : undefined;
  }

  reactionIn(text: string): Reaction | undefined {
    const said = cleaned(text);
    const { yes, no, numbers } = this.#words;
    if (yes.includes(said)) return 'yes';
    return no.includes(said)
      ? 'no'
      : ([1, 2, 3] as const).find((number) => said === numbers[number - 1] || said === String(number));
  }

  /** Returns the nodes that the text may mean if it is only a node's name, and otherwise an empty list. */
  nodesIn(text: string): readonly string[] {
    const { nodes, rest, form } = this.#splitNode(cleaned(this.#bySound(text)));
    return rest === '' && this.#isExplicit(form, nodes) ? nodes : [];
  }

  /**
   * Whether the spoken form may select the nodes of a change. "Everything" and "all" are too short and too common to
   * stand for every node.
   */
  #isExplicit(form: string | undefined, nodes: readonly string[]): boolean {
    return !nodes.includes(ALL_NODES) || this.#words.allExplicitly.includes(form ?? '');
  }

  /** Whether the text is a decoy: a phrase that is in the grammar only to absorb speech that is not a request. */
  isDecoy(text: string): boolean {
    const { strays, talk } = DECOYS[this.#settings.language];
    const templates = [...talk, ...(this.#orders.length > 0 ? [`(${strays}) (${this.#orders.join(' | ')})`] : [])];
    // "Who shut down the nas" is a question of its own.
    return (
      accepts({ templates, lists: this.sentences.lists }, cleaned(text)) && !accepts(this.sentences, cleaned(text))
    );
  }

  /**
   * Whether `other` is the short node order `order` with one word replaced, and is neither a request nor everyday talk.
   * The parser's vocabulary grows with each feature, so some word in it sounds like any verb or name: "repeat attic".
   */
  isNearMiss(order: string, other: string): boolean {
    const wordsIn = (text: string): readonly string[] => text.replace('shut down', 'shutdown').split(' ');
    const said = wordsIn(order);
    const [word, ...further] = wordsIn(other).filter((one) => !said.includes(one));
    if (word === undefined || further.length > 0 || wordsIn(other).length !== said.length) return false;
    if (said.length > SHORT_ORDER_WORDS_MAX || this.#splitNode(order).nodes.every((node) => node === ALL_NODES))
      return false;
    const { words, talk } = DECOYS[this.#settings.language];
    const isEveryday = [words, ...talk]
      .join(' ')
      .split(/[^\w']+/)
      .includes(word);
    return !isEveryday && !accepts(this.#requestGrammar(), other);
  }

  isPhrasing(text: string): boolean {
    return accepts({ templates: this.#phrasings ?? [], lists: this.sentences.lists }, text);
  }

  isPersonalPhrase(text: string): boolean {
    return this.#settings.phrases.some(({ phrase }) => cleaned(phrase) === cleaned(text));
  }

  isOrder(request: Request): boolean {
    if (request.command !== 'sentence')
      return (
        COMMANDS[request.command].group === 'change' || ['acknowledge', 'approve', 'deny'].includes(request.command)
      );
    const said = cleaned(request.text).replace(
      /^((can|could|would) you|go ahead and|(i want|i need|i'd like) to) /,
      '',
    );
    const orders = { templates: this.#orders, lists: this.sentences.lists };
    const verbs = [
      ...nextWords(orders, []),
      ...this.#phrases(COMMAND_NAMES.filter((name) => COMMANDS[name].group === 'change')),
    ];
    return (
      accepts(orders, said) ||
      (!accepts(this.sentences, said) &&
        !said.startsWith('give me ') &&
        verbs.some((verb) => !this.#forms.has(verb) && `${said} `.startsWith(`${verb} `)))
    );
  }

  #bySound(text: string): string {
    const { lists } = this.sentences;
    const known = new Set([
      ...wordsOf({ templates: [...this.#requestGrammar().templates, ...(this.#phrasings ?? [])], lists: {} }),
      ...(this.#freeWords ?? []),
    ]);
    return withNamesBySound(text, wordsOf({ templates: [], lists }), (word) => known.has(word));
  }

  /**
   * Returns the requests that a transcript may mean: one for each node that an ambiguous name may stand for, and none
   * for a decoy.
   */
  requestsIn(transcript: string): Request[] {
    const text =
      this.#settings.phrases.find(({ phrase }) => cleaned(phrase) === cleaned(transcript))?.meaning ??
      this.#bySound(transcript);
    const said = cleaned(text);
    if (said === '' || this.isDecoy(said)) return [];
    const whole = this.#commandOf(said);
    if (whole !== undefined) return [{ command: whole }];
    const { nodes, rest, form } = this.#splitNode(said);
    const command = rest === '' ? 'status' : this.#commandOf(rest);
    if (command === 'status' || command === 'alerts')
      return nodes.map((node) => (node === ALL_NODES ? { command } : { command: 'health', node }));
    if (command !== undefined && COMMANDS[command].group === 'change' && !this.#isExplicit(form, nodes))
      return [{ command }];
    if (command !== undefined && COMMANDS[command].sentence !== undefined)
      return nodes.map((node) => ({ command, node }));
    // Only text from the grammar is rewritten. Free text keeps its punctuation and goes to the sentence parser as it is.
    return (
      this.#sentencesFor(form === undefined || text !== said ? undefined : said) ?? [{ command: 'sentence', text }]
    );
  }

  /**
   * Returns the sentence with each spoken form replaced by its node's name. The first ambiguous form gives one request
   * for each node that it may mean.
   */
  #sentencesFor(said: string | undefined): Request[] | undefined {
    if (said === undefined) return undefined;
    const pattern = anyOf([...this.#forms.keys()]);
    const ambiguous = said.match(pattern)?.find((form) => (this.#forms.get(form)?.length ?? 0) > 1);
    return (this.#forms.get(ambiguous ?? '') ?? ['']).map((choice) => ({
      command: 'sentence',
      text: said.replaceAll(pattern, (form) => (form === ambiguous ? choice : (this.#forms.get(form)?.[0] ?? form))),
    }));
  }

  #splitNode(said: string): { readonly nodes: readonly string[]; readonly rest: string; readonly form?: string } {
    const [form] = said.match(anyOf([...this.#forms.keys(), ...this.#words.all])) ?? [];
    if (form === undefined) return { nodes: [], rest: said };
    const rest = said.replace(
      new RegExp(
        `(?:\\b(?:${this.#words.prepositions.join('|')}) )?(?:\\b(?:${this.#words.articles.join('|')}) )?\\b${form}\\b`,
      ),
      '',
    );
    return { nodes: this.#forms.get(form) ?? [ALL_NODES], rest: cleaned(rest), form };
  }

  #commandOf(said: string): CommandName | undefined {
    const { show, articles } = this.#words;
    const bare = said.replace(
      new RegExp(`^(?:(?:${show.toReversed().join('|')}) )?(?:(?:${articles.join('|')}) )?`),
      '',
    );
    return COMMAND_NAMES.find((name) => {
      const phrases = this.#phrases([name]);
      return phrases.includes(said) || (['query', 'mesh'].includes(COMMANDS[name].group) && phrases.includes(bare));
    });
  }

  #phrases(names: readonly CommandName[]): string[] {
    return names.flatMap((name) => phrasesOf(name, this.#settings.language).map(plainWords));
  }

  #reactions(): string[] {
    return [...this.#words.yes, ...this.#words.no, ...this.#words.numbers];
  }
}

/** Returns the text as plain words, without hesitations, "please" and repeated words. */
export function cleaned(text: string): string {
  return plainWords(plainWords(text).replaceAll(HESITATIONS, '')).replaceAll(/\b([a-z]+)(?: \1\b)+/g, '$1');
}

/** Returns a pattern that matches any of the phrases as whole words, preferring the longest. */
function anyOf(phrases: readonly string[]): RegExp {
  return new RegExp(`\\b(?:${phrases.toSorted((a, b) => b.length - a.length).join('|') || '(?!)'})\\b`, 'g');
}
