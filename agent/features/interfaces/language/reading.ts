/** The possible results of parsing a sentence. */
import { type Graph, graphId, stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import type {
  Answer,
  AnswerContext,
  AnyFrame,
  AnyProgress,
  AskedChange,
  PageTarget,
  Restatement,
} from '#agent/platform/contract/vocabulary.ts';

type Warning = (api: AnswerContext['api']) => Promise<string | undefined>;

export interface PlanReading {
  readonly kind: 'graph';
  readonly graph: Graph;
  /** Typos that were corrected, as typed and as read. */
  readonly corrections?: readonly (readonly [typed: string, read: string])[];
  /** The sentence that was read instead, after a correction or without a remark. */
  readonly sentence?: string;
  /** Set if a question in a past tense has a plan that reports only the present. */
  readonly isAboutPast?: true;
  /** Words of a question that the plan does not account for. */
  readonly ignored?: readonly string[];
  /** The graph from which the plan ID is computed, if `graph` depends on the present time. */
  readonly timeless?: Graph;
  /**
   * The plan's consecutive parts without its schedule, if the graph has a call and other steps. Each part is one call,
   * or stages on nodes.
   */
  readonly parts?: readonly PlanReading[];
  /** Details of the call, if the graph is exactly one call of a feature. */
  readonly intent?: {
    readonly phrase: string;
    readonly isReadOnly: boolean;
    readonly isStream?: boolean;
    /** The words of the command line that runs the call, without `robonet`. */
    readonly command?: readonly string[] | undefined;
    readonly change?: AskedChange | undefined;
    readonly page?: PageTarget | undefined;
    /** The API call that makes the same change as `command`, for a client without a terminal. */
    readonly call?: { readonly graph: Graph; readonly warning: Warning | undefined } | undefined;
    /**
     * Set if the clause must be restated from the mesh's present state. `interpret` replaces such a plan, so it is
     * never run.
     */
    readonly restatement?: Restatement | undefined;
    readonly warning?: Warning | undefined;
    readonly frame?: AnyFrame;
    /** The position in the sentence of the clause that gave this call. */
    readonly span?: Span;
    /** Checks whether the change has finished. Set only if the change continues after the call has returned. */
    readonly progress?: AnyProgress | undefined;
    /** The words of the sentence that fill the frame's slots. */
    readonly filled?: readonly { readonly slot: string; readonly typed: string; readonly start?: number | undefined }[];
    answer(output: unknown, context: AnswerContext): Answer | Promise<Answer>;
  };
}

export function planId({ graph, timeless }: PlanReading): string {
  return graphId(timeless ?? graph);
}

export function changesSomething({ graph, intent, parts = [] }: PlanReading): boolean {
  return stepOf(graph, 'act') !== undefined || intent?.isReadOnly === false || parts.some(changesSomething);
}

export function partsOfPlan(reading: PlanReading): readonly PlanReading[] {
  return reading.parts ?? [reading];
}

/**
 * Replaces the plan's command line by the equivalent API call, if there is such a call. The plan ID stays the same. A
 * plan with several steps keeps its commands, because a call does not wait for the end of its change, and a client
 * signs only the first request.
 */
export function withoutTerminal(reading: Reading): Reading {
  if (reading.kind !== 'graph' || reading.intent?.call === undefined || reading.graph.length > 1) return reading;
  const { graph, warning } = reading.intent.call;
  const intent = { ...reading.intent, command: undefined, warning };
  return { ...reading, graph, timeless: reading.timeless ?? reading.graph, intent };
}

/** Returns the reason why the plan cannot be saved or scheduled as a workflow, or undefined if it can. */
export function storageFault(reading: PlanReading): string | undefined {
  const intents = partsOfPlan(reading).map(({ intent }) => intent);
  const command = intents.find((intent) => intent?.command !== undefined)?.command;
  if (command !== undefined)
    return `\`robonet ${command.join(' ')}\` needs a terminal, so it cannot be scheduled or saved.`;
  // The items of a list do not depend on each other.
  const unfinished = intents.find(
    (intent) => intent?.progress !== undefined && intent.span?.start !== intents.at(-1)?.span?.start,
  );
  return (
    unfinished &&
    `"${unfinished.phrase}" continues in the background, so it must be the last step of a sentence that is scheduled or saved.`
  );
}

/** Joins the parts into one plan that runs them in order. */
export function sequenceOf(parts: readonly PlanReading[]): PlanReading {
  const [only] = parts;
  if (only !== undefined && parts.length === 1) return only;
  const timeless = parts.some((part) => part.timeless !== undefined)
    ? parts.flatMap((part) => part.timeless ?? part.graph)
    : undefined;
  return { kind: 'graph', graph: parts.flatMap(({ graph }) => graph), parts, ...(timeless && { timeless }) };
}

/**
 * A span of the sentence that selects nodes for a call, such as "the hottest node". Running `steps` finds the nodes,
 * whose names then replace the span.
 */
export interface NodeSet extends Span {
  readonly steps: Graph;
}

export interface Rejection {
  /**
   * Why there is no plan. `unknown`: a word is not understood. `unclear`: the sentence is ambiguous or incomplete.
   * `refused`: it is about a change, but is not an order that sentences can give.
   */
  readonly kind: 'unknown' | 'unclear' | 'refused';
  readonly message: string;
  /** What to do instead, as whole sentences. It replaces the general advice to rephrase or to use a command. */
  readonly next?: string;
  /** Whole sentences that the user may have meant. */
  readonly choices: readonly string[];
  /** Whether the sentence is a prohibition, or a question about a change. */
  readonly isNotAnOrder?: boolean;
  /** The words of the command that does exactly what the sentence asks for. */
  readonly words?: readonly string[] | undefined;
  readonly nodeSet?: NodeSet | undefined;
  /** Set if some of the mesh's names could not be loaded, so that an unknown word may be such a name. */
  readonly lacksNames?: true;
  /** The nearest command, without `robonet`. */
  readonly command?: string | undefined;
}

export type Reading = PlanReading | Rejection;

/** A part of the sentence, by character offsets. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Edit extends Span {
  readonly text: string;
}

/** Thrown to end the parse. Each of its edits turns the sentence into a sentence that the user may have meant. */
export class ParseError extends Error {
  readonly kind: Rejection['kind'];
  readonly edits: readonly Edit[];
  readonly isNotAnOrder: boolean;
  readonly nodeSet: NodeSet | undefined;

  constructor(
    kind: Rejection['kind'],
    message: string,
    edits: readonly Edit[] = [],
    isNotAnOrder = false,
    nodeSet?: NodeSet,
  ) {
    super(message);
    this.kind = kind;
    this.edits = edits;
    this.isNotAnOrder = isNotAnOrder;
    this.nodeSet = nodeSet;
  }
}

export function attempt<Result>(parse: () => Result): Result | ParseError {
  try {
    return parse();
  } catch (error) {
    if (error instanceof ParseError) return error;
    throw error;
  }
}

/** Throws a `ParseError` with a question for the user. Each of `texts` is offered as a replacement for `span`. */
export function ask(question: string, span?: Span, ...texts: readonly string[]): never {
  throw new ParseError(
    'unclear',
    question,
    span === undefined ? [] : texts.map((text) => ({ start: span.start, end: span.end, text })),
  );
}

export function spanOf(parts: readonly Span[]): Span {
  return { start: Math.min(...parts.map(({ start }) => start)), end: Math.max(...parts.map(({ end }) => end)) };
}

export function applyEdits(sentence: string, edits: readonly Edit[]): string {
  return edits
    .toSorted((a, b) => b.start - a.start)
    .reduce((text, edit) => text.slice(0, edit.start) + edit.text + text.slice(edit.end), sentence);
}
