/** Matches one clause against the vocabularies of the features, with its reading by the machines' vocabulary as a rival. Pure. */
import { conditionsOf, type Graph, stepOf, stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { phrases } from '#agent/features/work/queries/public/question.ts';
import type { NameType } from '#agent/platform/contract/vocabulary.ts';
import type { Utterance } from './courtesy.ts';
import { type Said, saidOf } from './fill-frame.ts';
import { type CompiledFrame, isNameType, type Names } from './frame-words.ts';
import {
  askForSlot,
  changeVerbsOf,
  isSpecific,
  type Match,
  matchesOf,
  planOfMatches,
  typesNeeded,
  wordingOf,
} from './frames.ts';
import { type LoadedIntent, matchIntent } from './intents.ts';
import type { Lexicon } from './lexicon.ts';
import { beginsOrder, machineStages } from './machine-stages.ts';
import { ask, attempt, ParseError, partsOfPlan, type PlanReading, type Span } from './reading.ts';
import { textOf, type Word } from './tokenize.ts';

/** What the features declare, and the names that are loaded. */
export interface Declared {
  readonly frames: readonly CompiledFrame[];
  readonly intents: readonly LoadedIntent[];
  readonly names: Names;
  readonly now: number;
  /**
   * The state of name loading. If it is set, a clause that depends on names that were not yet requested throws
   * `NamesNeeded`.
   */
  readonly loading?: Loading | undefined;
}

/**
 * The state that is kept between attempts to parse one sentence: the name types requested so far, and cached clauses.
 */
export class Loading {
  readonly requested = new Set<NameType>();
  readonly said = new Map<string, { readonly said: Said; types?: readonly NameType[] }>();
  readonly machines = new Map<string, Graph | ParseError>();
}

export class NamesNeeded extends Error {
  readonly types: readonly NameType[];

  constructor(types: readonly NameType[]) {
    super('a clause depends on names that are not loaded');
    this.types = types;
  }
}

export interface Clause extends Utterance {
  /** The part of the sentence that a choice or a restatement replaces. */
  readonly span: Span;
  /** Whether the clause runs once at a later time or on a recurring schedule. Undefined if it runs now. */
  readonly time?: 'once' | 'recurring' | undefined;
}

const keyOfClause = ({ words, time = 'once' }: Clause): string => `${time} ${String(words[0]?.start)} ${textOf(words)}`;

export class Vocabularies {
  readonly sentence: string;
  readonly lexicon: Lexicon;
  readonly #declared: Declared;
  readonly #loading: Loading;
  readonly #calls = new Map<string, PlanReading | ParseError | undefined>();

  constructor(sentence: string, lexicon: Lexicon, declared: Declared) {
    this.sentence = sentence;
    this.lexicon = lexicon;
    this.#declared = declared;
    this.#loading = declared.loading ?? new Loading();
  }

  get hasFeatures(): boolean {
    return this.#declared.frames.length + this.#declared.intents.length > 0;
  }

  /** Whether the words begin with a verb of change of any vocabulary. */
  beginsOrder(words: readonly Word[]): boolean {
    const verbs = changeVerbsOf(this.#declared.frames);
    const first = words[0]?.text ?? '';
    return (
      /^(roll|kick|spin)$/.test(first) ||
      [1, 2, 3].some((length) => verbs.has(textOf(words.slice(0, length)))) ||
      beginsOrder(words, this.lexicon)
    );
  }

  /** Parses the clause by itself as a query or an order for nodes. Returns the error instead of throwing it. */
  machines(clause: Clause): Graph | ParseError {
    const { machines } = this.#loading;
    const key = keyOfClause(clause);
    const graph =
      machines.get(key) ??
      attempt(() => machineStages([clause.words], clause, this.lexicon, clause.time === 'recurring'));
    machines.set(key, graph);
    return graph;
  }

  /**
   * Parses the clause as a call of a feature. Returns undefined if no feature matches it, or if `rival`, its reading as
   * a clause about nodes, is better.
   */
  call(clause: Clause, rival?: Graph): PlanReading | undefined {
    if (!this.hasFeatures) return undefined;
    const key = keyOfClause(clause);
    const plan = this.#calls.has(key) ? this.#calls.get(key) : attempt(() => this.#match(clause, rival));
    this.#calls.set(key, plan);
    if (plan instanceof ParseError) throw plan;
    return plan;
  }

  /**
   * Throws a `ParseError` that asks for a slot or a name, if the clause matches a frame except for that slot or name.
   */
  askForSlot(clause: Clause): void {
    if (this.hasFeatures) askForSlot(this.#said(clause).said, this.#declared.frames, this.#declared.names);
  }

  /** Throws a `ParseError` if the plan treats one of the mesh's services as a systemd service. */
  rejectPrograms(graph: Graph): void {
    const programs = programsIn(graph);
    if (programs.length === 0) return;
    const { frames, names } = this.#declared;
    this.#require(nameTypesOf(frames).filter(({ isProgram }) => isProgram === true));
    const program = programs.find((word) =>
      [...names].some(([type, list]) => type.isProgram === true && list.includes(word)),
    );
    if (program === undefined) return;
    const whole = { start: 0, end: this.sentence.length };
    if (stepOf(graph, 'act') !== undefined)
      ask(`${program} runs on the mesh, so a sentence restarts all its replicas.`, whole, `restart ${program}`);
    ask(`${program} runs on the mesh, not under systemd.`, whole, `status of ${program}`, `logs of ${program}`);
  }

  /**
   * Throws a `ParseError` if a node query uses a noun that also names things that this mesh has. On a mesh with
   * volumes, "the fullest volume" is not the fullest disk.
   */
  rejectSharedNouns(plan: PlanReading, words: readonly Word[]): void {
    const parts = partsOfPlan(plan);
    if (parts.every(({ intent }) => intent !== undefined)) return;
    const isInCall = ({ start }: Span): boolean =>
      parts.some(({ intent: { span } = {} }) => span !== undefined && start >= span.start && start < span.end);
    for (const token of this.lexicon.tag(words).tokens) {
      if (token.kind !== 'topic' || isInCall(token)) continue;
      const noun = token.text.replace(/s$/, '');
      const types = nameTypesOf(this.#declared.frames).filter(({ sharedNouns = '' }) =>
        phrases(sharedNouns).includes(noun),
      );
      this.#require(types);
      if (types.some((type) => (this.#declared.names.get(type)?.length ?? 0) > 0))
        ask(`no question about the mesh's ${noun}s has all of these words.`, token, token.question);
    }
  }

  #said(clause: Clause): { readonly said: Said; types?: readonly NameType[] } {
    const key = keyOfClause(clause);
    const known = this.#loading.said.get(key) ?? {
      said: saidOf(this.sentence, clause.span, clause, this.lexicon, this.#declared.now),
    };
    this.#loading.said.set(key, known);
    return known;
  }

  #require(types: readonly NameType[]): void {
    const missing = types.filter((type) => this.#declared.loading?.requested.has(type) === false);
    if (missing.length > 0) throw new NamesNeeded(missing);
  }

  #match(clause: Clause, rival: Graph | undefined): PlanReading | undefined {
    const { frames, intents, names, loading } = this.#declared;
    const known = this.#said(clause);
    const { said } = known;
    const isOrder = rival !== undefined && stepOf(rival, 'act') !== undefined;
    // Only a question about machines can be scheduled.
    if (rival !== undefined && !isOrder && clause.time !== undefined) return undefined;
    if (loading !== undefined) {
      known.types ??= typesNeeded(said, frames, rival === undefined || mayHideName(clause, rival));
      this.#require(known.types);
    }
    const matches = matchesOf(said, frames, { names });
    const ofIntents = (): PlanReading | undefined => matchIntent(clause, this.sentence, intents, this.lexicon);
    if (rival === undefined) return ofIntents() ?? planOfMatches(matches, said);
    const questions = stepOf(rival, 'scatter')?.questions ?? [];
    const hasTime = questions.includes('logs') || conditionsOf(rival).some(({ column }) => column === 'uptime');
    // "Release nas" does not ask for its release.
    const isOfSameMood = ({ compiled: { verbs, frame } }: Match): boolean =>
      verbs.size > 0 === isOrder || (frame.precedes === true && verbs.has(clause.words[0]?.text ?? ''));
    const specific = matches.filter((match) => isSpecific(match, said, names, hasTime) && isOfSameMood(match));
    const [first] = specific;
    const [node] = stepOf(rival, 'query')?.on ?? [];
    if (first !== undefined && node !== undefined && stepOf(rival, 'act')?.action === 'reboot')
      ask(
        `${node} is a node, and also runs on the mesh.`,
        clause.span,
        `reboot ${node}`,
        wordingOf(first.compiled, first.fills),
      );
    return planOfMatches(specific, said) ?? (questions.includes('services') ? ofIntents() : undefined);
  }
}

export function nameTypesOf(frames: readonly CompiledFrame[]): readonly NameType[] {
  return [...new Set(frames.flatMap(({ slots }) => slots.map(({ type }) => type).filter(isNameType)))];
}

/** The systemd services and logging programs that a plan names. */
function programsIn(graph: Graph): readonly string[] {
  return [
    ...stepsOf(graph, 'act').flatMap(({ action, words }) => (action === 'restart-service' ? words : [])),
    ...conditionsOf(graph).flatMap(({ match = {} }) => match['service'] ?? match['program'] ?? []),
  ];
}

/** Whether a word of this plan could be the name of something in the mesh instead. */
function mayHideName({ words }: Clause, graph: Graph): boolean {
  const isOnNode = (stepOf(graph, 'query')?.on.length ?? 0) > 1 && words.some(({ text }) => text === 'on');
  return (
    isOnNode ||
    conditionsOf(graph).some(({ question }) => question === 'ports') ||
    programsIn(graph).length > 0 ||
    (stepOf(graph, 'act')?.action === 'reboot' && words.some(({ text }) => /^(restart|bounce)/.test(text)))
  );
}
