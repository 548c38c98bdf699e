/** What one user can say on one mesh: builds the recogniser's grammars, and turns a transcript into requests. */
import type { SpeechGrammar } from '#agent/features/language/contract.ts';
import { type Grammar, listsIn, plainWords } from '../common/grammar.ts';
import type { UserSettings } from '../common/settings.ts';
import { ALL_NODES, COMMAND_NAMES, type CommandName, COMMANDS, type Group, phrasesOf, type Request, WORDS } from './command-table.ts';
import { spokenForms } from './node-names.ts';

export type Reaction = 'yes' | 'no' | 1 | 2 | 3;

const HESITATIONS = /\b(?:u+[mh]+|erm?|e+h+m*|please|por favor)\b/g;
const INTERRUPTIONS: readonly CommandName[] = ['stop', 'repeat', 'slower', 'faster', 'more'];

export class Phrasebook {
  readonly #settings: UserSettings;
  readonly #words: (typeof WORDS)['en'];
  readonly #forms: ReadonlyMap<string, readonly string[]>;
  /** The sentences of `robonet do`, which are English. */
  readonly sentences: Grammar;

  constructor(settings: UserSettings, nodes: readonly string[], sentences: SpeechGrammar) {
    this.#settings = settings;
    this.#words = WORDS[settings.language];
    const { all, yes, no, numbers, articles } = this.#words;
    const reserved = [...this.#phrases(COMMAND_NAMES), ...all, ...yes, ...no, ...numbers, ...articles, 'node'];
    this.#forms = spokenForms(nodes, new Set(reserved.join(' ').split(' ')));
    const entries = Object.entries({ ...sentences.lists, node: [...this.#forms.keys()] });
    const lists = Object.fromEntries(
      entries
        .map(([name, phrases]) => [name, [...new Set(phrases.map(plainWords))].filter((phrase) => phrase !== '')] as const)
        .filter(([name, phrases]) => /^[a-z0-9]+$/.test(name) && phrases.length > 0),
    );
    const templates = (settings.language === 'en' ? sentences.templates : []).map(({ template }) => template.replaceAll(/[^a-z0-9' ()[\]{}|]/g, ' '));
    this.sentences = { templates: templates.filter((template) => listsIn(template).every((name) => name in lists)), lists };
  }

  /** Every request. A node may come before or after its command, and the small words may be left out. */
  #requestGrammar(): Grammar {
    const { show, articles, prepositions, all } = this.#words;
    const either = (phrases: readonly string[]): string => phrases.join(' | ');
    const inGroup = (...groups: readonly Group[]): string => either(this.#phrases(COMMAND_NAMES.filter((name) => groups.includes(COMMANDS[name].group))));
    const target = either([...(this.#forms.size > 0 ? ['{node}'] : []), ...all]);
    const lead = `[${either(show)}] [${either(articles)}]`;
    return {
      lists: this.sentences.lists,
      templates: [
        `(${lead} (${inGroup('query', 'mesh')}) | ${inGroup('change')}) [[${either(prepositions)}] (${target})]`,
        `(${target}) [${inGroup('query', 'change')} | ${this.#phrases(['status'])[0]}]`,
        inGroup('approval', 'setting', 'control'),
        ...this.#settings.phrases.flatMap(({ phrase }) => plainWords(phrase) || []),
        ...this.sentences.templates,
      ],
    };
  }

  /** After push-to-talk, the wake phrase is optional. */
  directGrammar(): Grammar {
    const { templates, lists } = this.#requestGrammar();
    return { templates: [`[${this.#words.wake}] (${templates.join(' | ')})`], lists };
  }

  wakeGrammar(allowsFollowUp: boolean): Grammar {
    return { ...this.#requestGrammar(), prefix: this.#words.wake, unprefixed: allowsFollowUp ? this.#phrases(['more', 'repeat']) : [] };
  }

  choiceGrammar(): Grammar {
    const { templates, lists } = this.#requestGrammar();
    return { templates: [...templates, ...this.#reactions()], lists };
  }

  interruptionGrammar(isChoosing: boolean): Grammar {
    return { templates: [...this.#phrases(INTERRUPTIONS), ...(isChoosing ? this.#reactions() : this.#words.no)], lists: {} };
  }

  /** An engine without a grammar can return anything. */
  isInterruption(text: string, isChoosing: boolean): boolean {
    return this.interruptionGrammar(isChoosing).templates.includes(cleaned(text));
  }

  /** Has every challenge word, so that a recording of another challenge is heard as what it is. */
  challengeGrammar(): Grammar {
    const { challenge, yes, no } = this.#words;
    return { templates: ['{word} [{word}]', ...yes, ...no, ...this.#phrases(['stop', 'repeat', 'slower'])], lists: { word: challenge } };
  }

  /** The rest of a transcript that begins with the wake phrase. */
  afterWakePhrase(text: string): string | undefined {
    return this.#words.wakePattern.test(text) ? text.replace(this.#words.wakePattern, '') : undefined;
  }

  reactionIn(text: string): Reaction | undefined {
    const said = cleaned(text);
    const { yes, no, numbers } = this.#words;
    if (yes.includes(said)) return 'yes';
    return no.includes(said) ? 'no' : ([1, 2, 3] as const).find((number) => said === numbers[number - 1] || said === String(number));
  }

  /** The nodes meant, if the text is only a node's name. */
  nodesIn(text: string): readonly string[] {
    const { nodes, rest } = this.#splitNode(cleaned(text));
    return rest === '' ? nodes : [];
  }

  /** One request for each node that the text may mean. */
  requestsIn(transcript: string): Request[] {
    const text = this.#settings.phrases.find(({ phrase }) => cleaned(phrase) === cleaned(transcript))?.meaning ?? transcript;
    const said = cleaned(text);
    if (said === '') return [];
    const whole = this.#commandOf(said);
    if (whole !== undefined) return [{ command: whole }];
    const { nodes, rest, form } = this.#splitNode(said);
    const command = rest === '' ? 'status' : this.#commandOf(rest);
    if (command === 'status' || command === 'alerts') return nodes.map((node) => (node === ALL_NODES ? { command } : { command: 'health', node }));
    if (command !== undefined && COMMANDS[command].sentence !== undefined) return nodes.map((node) => ({ command, node }));
    // Only text from the grammar is rewritten. Free text keeps its punctuation and goes to the sentence parser as it is.
    return this.#sentencesFor(form === undefined || text !== said ? undefined : said) ?? [{ command: 'sentence', text }];
  }

  /** Replaces each spoken form by its node's name. The first ambiguous one gives the alternatives. */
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
    const rest = said.replace(new RegExp(`(?:\\b(?:${this.#words.prepositions.join('|')}) )?\\b${form}\\b`), '');
    return { nodes: this.#forms.get(form) ?? [ALL_NODES], rest: cleaned(rest), form };
  }

  #commandOf(said: string): CommandName | undefined {
    const { show, articles } = this.#words;
    const bare = said.replace(new RegExp(`^(?:(?:${show.toReversed().join('|')}) )?(?:(?:${articles.join('|')}) )?`), '');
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

/** Without hesitations, courtesy and repeated words. */
export function cleaned(text: string): string {
  return plainWords(plainWords(text).replaceAll(HESITATIONS, '')).replaceAll(/\b([a-z]+)(?: \1\b)+/g, '$1');
}

/** Prefers the longest phrase. */
function anyOf(phrases: readonly string[]): RegExp {
  return new RegExp(`\\b(?:${phrases.toSorted((a, b) => b.length - a.length).join('|') || '(?!)'})\\b`, 'g');
}
