/** Tags phrases with their meaning. Entries come from English (english.ts), the query declarations, and the names and skills of the mesh. */
import type { Condition, Step } from '#agent/features/work/workflows/public/plans/graph.ts';
import { BUILT_IN, named, type Verbs } from '#agent/features/work/workflows/public/plans/verbs.ts';
import { type Comparison, phrases, type Question } from '#agent/features/work/queries/public/question.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import {
  ASPECTS,
  BOUNDS,
  CAPABILITIES,
  CHANGES,
  COMPARISONS,
  FILLERS,
  KEYWORDS,
  LEVELS,
  type Scale,
  SERVICES,
  SUPERLATIVES,
  UNITS,
  UNSUPPORTED,
} from './english.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import type { Span } from './reading.ts';
import { textOf, type Word } from './tokenize.ts';

export type Order = 'top' | 'bottom';
export type Aspect = keyof typeof ASPECTS;
export type Rank = Omit<Extract<Step, { readonly kind: 'rank' }>, 'kind'>;

type Plain<Kind> = Kind extends string ? { readonly kind: Kind } : never;

export type Tag =
  | Plain<keyof typeof KEYWORDS | 'filler' | 'unknown' | 'unsupported' | 'service'>
  | {
      readonly kind: 'topic';
      readonly question: string;
      readonly column?: string | undefined;
      readonly isGeneric?: boolean;
    }
  /** A word such as "scan", which selects a query only if no other word selects one. */
  | { readonly kind: 'implied'; readonly question: string }
  /** An adjective, or a whole comparison once it is parsed. */
  | { readonly kind: 'condition'; readonly condition: Condition }
  | {
      readonly kind: 'superlative';
      readonly order: Order;
      readonly sense: (typeof SUPERLATIVES)[number][1];
      readonly question?: string;
    }
  | { readonly kind: 'rank'; readonly rank: Rank; readonly isCounted: boolean }
  | { readonly kind: 'compare' | 'bound'; readonly is: Comparison; readonly question?: string }
  | { readonly kind: 'aspect'; readonly aspect: Aspect }
  | { readonly kind: 'level'; readonly level: keyof typeof LEVELS }
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'unit'; readonly scale: Scale }
  | { readonly kind: 'name'; readonly names: readonly string[] }
  /** A word that is part of several nodes' names. */
  | { readonly kind: 'ambiguous'; readonly names: readonly string[] }
  /** A capability or label that nodes must have. `condition` is the same requirement as a test on a query's result. */
  | { readonly kind: 'need'; readonly term: string; readonly isNegated?: boolean; readonly condition?: Condition }
  | { readonly kind: 'folder'; readonly folder: string }
  | { readonly kind: 'change'; readonly word: string; readonly risk: string };

/** A tagged phrase. `before` holds the fillers that precede it. */
export type Token = Tag & Span & { readonly text: string; readonly raw: string; readonly before: readonly string[] };

export interface Surroundings {
  readonly names: readonly string[];
  /** Skills, labels such as `room=attic`, and named folders such as `folder=camera-clips`. */
  readonly skills: readonly string[];
  /** The names of the nodes that are Raspberry Pis. */
  readonly pis?: readonly string[];
}

/** Built-in words that are read as a node's name if a node has that name. */
const HOST_NAMES = new Set(
  phrases(`server, box, computer, cluster, homelab, storage, drive, network, monitor, test, app, ssd, arm, ai, gpu, camera, speaker, linux, display, watch, backup, volume,
    stats, temp, spare, max, sync, switch, power, flash, bar, hdd, inference, agent, link, view, room`),
);
const PI = /^(r?pi|raspi|raspberry(pi)?)$/;
const NAME_WITH_PI =
  /^(?:raspberry pi|raspberry|raspi|r?pi) (?:called |named |in the |in my )?(.+)$|^(.+?) (?:raspberry pi|raspberry|raspi|r?pi)$/;
const builtInEntries = new WeakMap<Verbs, ReadonlyMap<string, Tag>>();

export class Lexicon {
  readonly verbs: Verbs;
  readonly names: readonly string[];
  readonly skills: readonly string[];
  /** For each node whose name is a word of the grammar, such as "a" or "all", the word that always means that node. */
  readonly aliases = new Map<string, string>();
  readonly #base: ReadonlyMap<string, Tag>;
  readonly #mesh = new Map<string, Tag>();

  constructor({ names, skills, pis = [] }: Surroundings, verbs = BUILT_IN) {
    this.verbs = verbs;
    this.names = names.toSorted();
    this.skills = [...new Set(skills)].sort();
    this.#base = builtInEntries.get(verbs) ?? entriesOf(verbs);
    builtInEntries.set(verbs, this.#base);
    this.#addNameParts(pis);
    for (const skill of this.skills) this.#addSkill(skill);
    const forms = this.names.flatMap((name) => {
      const parts = partsOf(name);
      const spoken = [
        parts.join(' '),
        parts.join(''),
        parts.join('-'),
        parts.join('_'),
        parts.toReversed().join(' '),
        parts.join(' ').replace(/\b1\b/, 'one'),
      ];
      return parts.length > 1 ? [...new Set(spoken)].map((form) => ({ form, name })) : [];
    });
    for (const [form, owners] of Map.groupBy(forms, (one) => one.form))
      this.#add({ kind: owners.length === 1 ? 'name' : 'ambiguous', names: owners.map(({ name }) => name) }, [form]);
    for (const name of this.names) this.#add({ kind: 'name', names: [name] }, [name.toLowerCase()], true);
    for (const name of this.names) if (!this.isName(name.toLowerCase())) this.#addAlias(name);
  }

  /** Returns the tag of a phrase, or undefined if it is unknown. A plural is also found by its singular. */
  get(phrase: string): Tag | undefined {
    const exact = this.#mesh.get(phrase) ?? this.#base.get(phrase) ?? this.#nameBesidePi(phrase);
    if (exact !== undefined) return exact;
    const singular = phrase.includes('s')
      ? (this.#base.get(phrase.replaceAll(/(?<=[a-z]{2}[^s ])s\b/g, '')) ??
        this.#base.get(phrase.replace(/(?<=[a-z]{2})s$/, '')))
      : undefined;
    return singular?.kind === 'filler' && !phrase.includes(' ') && phrase.length < 5
      ? undefined
      : (singular ?? this.#changeOf(phrase));
  }

  readonly isName = (text: string): boolean => this.get(text)?.kind === 'name';

  question(name: string): Question | undefined {
    return named(this.verbs.questions, name);
  }

  /**
   * Returns the words of the built-in phrases (`built-in`), of the built-in phrases that can form a question
   * (`questions`), or of this mesh's names and skills (`mesh`).
   */
  words(source: 'built-in' | 'questions' | 'mesh'): readonly string[] {
    const entries = [...(source === 'mesh' ? this.#mesh : this.#base)];
    return entries.flatMap(([phrase, { kind }]) =>
      source === 'questions' && /^(filler|unit|service|need)$/.test(kind) ? [] : phrase.split(' '),
    );
  }

  /** Cuts words into the longest known phrases. Fillers at the end are returned in `trailing`. */
  tag(words: readonly Word[]): { readonly tokens: readonly Token[]; readonly trailing: readonly string[] } {
    const tokens: Token[] = [];
    let before: string[] = [];
    for (let at = 0; at < words.length;) {
      let length = 1;
      let candidate = words[at]?.text ?? '';
      for (const [extra, word] of words.slice(at + 1, at + LIMITS.phraseWordsMax).entries()) {
        candidate += ` ${word.text}`;
        const kind = this.get(candidate)?.kind;
        // In "hot or below 10 % free", "or below" does not end an amount.
        const beginsAmount = kind === 'bound' && /^(\d|than$)/.test(words[at + extra + 2]?.text ?? '');
        if (kind !== undefined && !beginsAmount) length = extra + 2;
      }
      const phrase = words.slice(at, at + length);
      const text = textOf(phrase);
      const tag = /^\d+(\.\d+)?$/.test(text)
        ? ({ kind: 'number', value: Number(text) } as const)
        : (this.get(text) ?? { kind: 'unknown' });
      at += length;
      if (tag.kind === 'filler') before.push(text);
      else {
        tokens.push({
          ...tag,
          text,
          raw: phrase.map(({ raw }) => raw).join(' '),
          start: phrase[0]?.start ?? 0,
          end: phrase.at(-1)?.end ?? 0,
          before,
        });
        before = [];
      }
    }
    return { tokens, trailing: before };
  }

  /** Resolves a node's name with "pi" beside it: "the attic pi" is the node attic, whatever its hardware. */
  #nameBesidePi(phrase: string): Tag | undefined {
    const match = phrase.includes('pi') || phrase.includes('rasp') ? NAME_WITH_PI.exec(phrase) : null;
    const tag = match === null ? undefined : this.#mesh.get(match[1] ?? match[2] ?? '');
    return tag?.kind === 'name' && tag.names.length === 1 ? tag : undefined;
  }

  /** Returns the tag of an inflected verb of change, such as "rebooted", "stopping" or "wiped". */
  #changeOf(word: string): Tag | undefined {
    const stem = word.includes(' ') ? undefined : /^([a-z-]{3,}?)(?:ed|ing)$/.exec(word)?.[1];
    if (stem === undefined) return undefined;
    return [stem, `${stem}e`, stem.slice(0, -1)]
      .map((base) => this.#base.get(base))
      .find((tag) => tag?.kind === 'change');
  }

  /**
   * Adds phrases of this mesh, unless the grammar already uses their words: a node named "all" must not take over the
   * word for every node.
   */
  #add(tag: Tag, spoken: readonly string[], isExactName = false): void {
    const isTaken = (word: string): boolean => {
      const kind = this.#base.get(word)?.kind ?? this.#base.get(word.replace(/s$/, ''))?.kind;
      if (kind === 'unsupported' || kind === 'service') return !isExactName && tag.kind === 'name';
      return /^\d+$/.test(word) || (kind !== undefined && !(isExactName && HOST_NAMES.has(word)));
    };
    for (const phrase of spoken) {
      const parts = phrase.split(' ');
      const isNameOfParts =
        (tag.kind === 'name' || tag.kind === 'ambiguous') &&
        parts.length > 1 &&
        !this.#base.has(phrase) &&
        parts.some((part) => HOST_NAMES.has(part) || /^(node|host)$/.test(part));
      if (isNameOfParts || !parts.every(isTaken)) this.#mesh.set(phrase, tag);
    }
  }

  /**
   * Adds short forms of node names: "attic" stands for pi-attic if no other name has that part, and "the pis" for every
   * Raspberry Pi.
   */
  #addNameParts(pis: readonly string[]): void {
    for (const part of new Set(this.names.flatMap(partsOf))) {
      const names = this.names.filter((name) => partsOf(name).includes(part));
      if (part.length >= 3) this.#add({ kind: names.length === 1 ? 'name' : 'ambiguous', names }, [part]);
    }
    const names = this.names.filter((name) => pis.includes(name) || partsOf(name).some((part) => PI.test(part)));
    if (names.length === 0) return;
    this.#add(
      { kind: 'name', names },
      phrases('pis, rpis, raspberry pis, raspberries, raspis, pi nodes, every pi, each pi, any pi, which pi'),
    );
    this.#add(
      { kind: names.length === 1 ? 'name' : 'ambiguous', names },
      phrases('pi, rpi, raspberry pi, raspberry, raspi'),
    );
    for (const name of names) {
      const place = partsOf(name)
        .filter((part) => !PI.test(part))
        .join(' ');
      if (place !== '')
        this.#add({ kind: 'name', names: [name] }, [
          `${place} pi`,
          `${place} raspberry pi`,
          `${place} raspberry`,
          `pi in the ${place}`,
          `pi in ${place}`,
          `raspberry pi in the ${place}`,
        ]);
    }
  }

  #addAlias(name: string): void {
    let alias = `node-${name.toLowerCase()}`;
    while (this.#mesh.has(alias)) alias = `node-${alias}`;
    this.#mesh.set(alias, { kind: 'name', names: [name] });
    this.aliases.set(name.toLowerCase(), alias);
  }

  #addSkill(skill: string): void {
    const [key = '', value] = skill.toLowerCase().split('=');
    const spoken = (value ?? key).replaceAll('-', ' ');
    const need = { kind: 'need', term: skill } as const;
    if (key === 'query') return;
    if (value === undefined)
      this.#add(need, [key, spoken, ...[spoken, spoken.split(' ')[0] ?? ''].flatMap(capabilityPhrases)]);
    else if (key === 'folder')
      this.#add({ kind: 'folder', folder: value }, [value, spoken, `${spoken} folder`, `folder ${spoken}`]);
    else if (key === 'skill') this.#add(need, [`skill ${value}`, `skill ${spoken}`, `${value} skill`]);
    else this.#add(need, [`in the ${value}`, `in ${value}`, `${key} ${value}`, `${key} = ${value}`]);
  }
}

/** The words of a node's name: "pi-attic2" has pi, attic and 2. */
export function partsOf(name: string): readonly string[] {
  return name.toLowerCase().match(/\d+|[^\d\s._-]+/g) ?? [];
}

function capabilityPhrases(word: string): readonly string[] {
  return phrases('capability, capabilities, skill, skills, capable, support').flatMap((noun) => [
    `${word} ${noun}`,
    `${word}-${noun}`,
  ]);
}

function entriesOf({ questions }: Verbs): ReadonlyMap<string, Tag> {
  const entries = new Map<string, Tag>();
  const add = (tag: Tag, list: string | readonly string[] = []): void => {
    for (const phrase of typeof list === 'string' ? phrases(list) : list) entries.set(phrase, tag);
  };
  const each = <Key extends string>(table: Readonly<Record<Key, string>>, tagOf: (key: Key) => Tag): void => {
    for (const key of Object.keys(table) as Key[]) add(tagOf(key), table[key]); // the keys of this table
  };
  add({ kind: 'unsupported' }, UNSUPPORTED);
  add({ kind: 'service' }, SERVICES);
  for (const question of questions) if (!BUILT_IN.questions.includes(question)) addQuestion(question, add, true);
  add({ kind: 'filler' }, FILLERS);
  for (const [operation, words] of CHANGES)
    for (const word of phrases(words))
      add({ kind: 'change', word, risk: operationOf(operation)?.risk ?? 'policy' }, [word]);
  for (const [word, scale] of UNITS) add({ kind: 'unit', scale }, [word]);
  each(KEYWORDS, (kind) => ({ kind }) as Tag); // each keyword is a plain tag
  each(ASPECTS, (aspect) => ({ kind: 'aspect', aspect }));
  each(LEVELS, (level) => ({ kind: 'level', level }));
  each(COMPARISONS, (is) => ({ kind: 'compare', is }));
  each(BOUNDS, (is) => ({ kind: 'bound', is }));
  for (const [order, sense, words] of SUPERLATIVES) add({ kind: 'superlative', order, sense }, words);
  for (const [term, words] of Object.entries(CAPABILITIES))
    add(
      { kind: 'need', term },
      phrases(words).flatMap((word) => [word, ...capabilityPhrases(word)]),
    );
  for (const question of questions) if (BUILT_IN.questions.includes(question)) addQuestion(question, add, false);
  return entries;
}

/** Adds the words of one query to the lexicon. With `withColumns`, the names of its columns become nouns too. */
function addQuestion(
  { name: question, speech = {}, columns }: Question,
  add: (tag: Tag, list?: readonly string[]) => void,
  withColumns: boolean,
): void {
  const spoken = (name: string): readonly string[] => [name, name.replaceAll(/[-_]/g, ' ')];
  if (withColumns)
    for (const { name, unit } of columns)
      add({ kind: 'topic', question, column: unit === 'text' ? undefined : name }, spoken(name.toLowerCase()));
  add({ kind: 'topic', question }, [...spoken(question), ...(speech.nouns ?? [])]);
  add({ kind: 'topic', question, isGeneric: true }, speech.generic);
  add({ kind: 'implied', question }, speech.implied);
  for (const [column, nouns] of Object.entries(speech.columns ?? {})) add({ kind: 'topic', question, column }, nouns);
  for (const [is, words = []] of [
    ['>', speech.above],
    ['<', speech.below],
  ] as const)
    add(
      { kind: 'compare', is, question },
      words.flatMap((word) => [word, `${word} than`]),
    );
  add({ kind: 'superlative', order: 'top', sense: 'level', question }, speech.most);
  add({ kind: 'superlative', order: 'bottom', sense: 'level', question }, speech.least);
  for (const { says, ...test } of speech.adjectives ?? []) {
    add({ kind: 'condition', condition: { question, ...test } }, says);
    // "How hot is attic?" asks for the value, whatever it is.
    if (test.is !== 'exists')
      add(
        { kind: 'topic', question },
        says.map((word) => `how ${word}`),
      );
  }
}
