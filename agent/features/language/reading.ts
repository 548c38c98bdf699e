/** The possible results of parsing a sentence. */
import { type Graph, graphId, stepOf } from '#agent/features/plans/graph.ts';
import type { Answer, AnswerContext, AnyFrame, Restatement } from '#agent/platform/vocabulary.ts';

export interface PlanReading {
  readonly kind: 'graph';
  readonly graph: Graph;
  /** Typos that were corrected, as typed and as read. */
  readonly corrections?: readonly (readonly [typed: string, read: string])[];
  /** The sentence that was read instead, after a correction or without a remark. */
  readonly sentence?: string;
  /** A query of the machines, which know only the present, was asked in a past tense. */
  readonly isAboutPast?: true;
  /** What the id is made of, if the graph depends on the present time. */
  readonly timeless?: Graph;
  /** Present if a feature's frame or phrase matched. */
  readonly intent?: {
    readonly phrase: string;
    readonly isReadOnly: boolean;
    readonly isStream?: boolean;
    /** The command line that carries it out, without `robonet`. */
    readonly command?: readonly string[] | undefined;
    /** `interpret` replaces such a plan, so it is never run. */
    readonly restatement?: Restatement | undefined;
    readonly frame?: AnyFrame;
    /** The words of the sentence that fill the frame's slots. */
    readonly filled?: readonly { readonly slot: string; readonly typed: string }[];
    answer(output: unknown, context: AnswerContext): Answer | Promise<Answer>;
  };
}

export function planId({ graph, timeless }: PlanReading): string {
  return graphId(timeless ?? graph);
}

export function changesSomething({ graph, intent }: PlanReading): boolean {
  return stepOf(graph, 'act') !== undefined || intent?.isReadOnly === false;
}

export interface Rejection {
  /** `refused`: the sentence is about a change, and is not an order that sentences can give. */
  readonly kind: 'unknown' | 'unclear' | 'refused';
  readonly message: string;
  /** Whole sentences that the user may have meant. */
  readonly choices: readonly string[];
  /** A prohibition, or a question about a change. */
  readonly isNotAnOrder?: boolean;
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

/** Ends the parse. Each edit turns the sentence into one that the user may have meant. */
export class ParseError extends Error {
  readonly kind: Rejection['kind'];
  readonly edits: readonly Edit[];
  readonly isNotAnOrder: boolean;

  constructor(kind: Rejection['kind'], message: string, edits: readonly Edit[] = [], isNotAnOrder = false) {
    super(message);
    this.kind = kind;
    this.edits = edits;
    this.isNotAnOrder = isNotAnOrder;
  }
}

/** Asks the user, offering each text in place of the span. */
export function ask(question: string, span?: Span, ...texts: readonly string[]): never {
  throw new ParseError('unclear', question, span === undefined ? [] : texts.map((text) => ({ start: span.start, end: span.end, text })));
}

export function spanOf(parts: readonly Span[]): Span {
  return { start: Math.min(...parts.map(({ start }) => start)), end: Math.max(...parts.map(({ end }) => end)) };
}

export function applyEdits(sentence: string, edits: readonly Edit[]): string {
  return edits.toSorted((a, b) => b.start - a.start).reduce((text, edit) => text.slice(0, edit.start) + edit.text + text.slice(edit.end), sentence);
}
