/** What logic needs to report its work, whether a command, the agent or a worker process runs it. */

export interface WorkEvent {
  readonly kind: keyof Reporter;
  readonly text: string;
}

/** A command's `Output` is one. */
export interface Reporter {
  /** A result. */
  line(...lines: readonly string[]): void;
  /** A hint or a warning. */
  note(...lines: readonly string[]): void;
  /** Replaces the last progress text. An empty one clears it. */
  progress(text: string): void;
}

export interface WorkContext {
  readonly output: Reporter;
  readonly signal: AbortSignal;
}

/** For logic that may sign with the user's key, which the environment locates. */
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
