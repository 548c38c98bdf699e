/** What the agent records about itself for `robonet logs`, `trace` and `metrics`. All of it is in memory and bounded. */
import { systemClock } from '../time/clock.ts';
import type { LogData, LogLevel } from '#core/log/log.ts';

const SPANS_MAX = 2_000;
const EARLY_LINES_MAX = 100;

/** One timed step of a command on this node. */
export interface Span {
  readonly trace: string;
  readonly name: string;
  /** The identity of the node that the step waits for. */
  readonly peer: string | null;
  readonly at: number;
  /** The step's duration, or null until it ends. */
  durationMs: number | null;
  outcome: string | null;
}

export class Spans {
  readonly #spans: Span[] = [];

  /** Starts a span, and returns the function that ends it. `trace` is an id that the user knows, such as a task's. */
  begin(trace: string, name: string, peer: string | null = null): (outcome?: string) => void {
    const began = systemClock.mono();
    const span: Span = { trace, name, peer, at: systemClock.wall(), durationMs: null, outcome: null };
    if (this.#spans.push(span) > 2 * SPANS_MAX) this.#spans.splice(0, SPANS_MAX);
    return (outcome) => {
      span.durationMs = systemClock.mono() - began;
      span.outcome = outcome ?? null;
    };
  }

  find(prefix: string): readonly Readonly<Span>[] {
    return this.#spans.filter(({ trace }) => trace.startsWith(prefix));
  }
}

export interface LogLine {
  readonly at: number;
  readonly level: LogLevel;
  readonly text: string;
  readonly data: LogData | undefined;
}

/** Hands the agent's log to one reader, and keeps the lines written before that reader starts. */
export class LogFeed {
  readonly #early: LogLine[] = [];
  #reader: ((line: LogLine) => void) | undefined;

  write(line: LogLine): void {
    if (this.#reader !== undefined) this.#reader(line);
    else if (this.#early.length < EARLY_LINES_MAX) this.#early.push(line);
  }

  attach(reader: (line: LogLine) => void): void {
    this.#reader = reader;
    for (const line of this.#early.splice(0)) reader(line);
  }
}
