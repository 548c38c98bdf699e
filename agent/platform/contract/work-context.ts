/** What logic needs to report its work, whether a command, the agent or a worker process runs it. */

export interface WorkEvent {
  readonly kind: keyof Reporter;
  readonly text: string;
}

/** Receives the results, notes and progress of running work. A command's `Output` implements it. */
export interface Reporter {
  /** Prints lines of the result. */
  line(...lines: readonly string[]): void;
  /** Prints a hint or a warning. */
  note(...lines: readonly string[]): void;
  /** Replaces the last progress text. An empty one clears it. */
  progress(text: string): void;
}

/** An output whose `note` may replace every control character. */
export interface StyledNotes {
  /** Prints a note with its tabs and colours. The caller must have removed all other control characters. */
  readonly styledNote?: (line: string) => void;
}

export interface WorkContext {
  readonly output: Reporter;
  readonly signal: AbortSignal;
}

/** The context for code that may sign with the user's key. `env` holds the variables that locate the key. */
export interface ClientContext extends WorkContext {
  readonly env: Readonly<Record<string, string | undefined>>;
}

export function reporterOf(emit: (event: WorkEvent) => void): Reporter {
  const emitEach = (kind: WorkEvent['kind'], lines: readonly string[]): void => {
    for (const text of lines) emit({ kind, text });
  };
  return {
    line: (...lines) => emitEach('line', lines),
    note: (...lines) => emitEach('note', lines),
    progress: (text) => emit({ kind: 'progress', text }),
  };
}
