/**
 * A command's output: data on stdout, everything else on stderr. With `--json`, stdout has one document (or one per line for streams) and stderr is silent.
 * Tolerates a closed pipe (`| head -1`).
 */
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { createPalette, type Palette } from './palette.ts';
import { type Column, renderTable } from '#core/terminal/table.ts';

/** The part of a writable stream that `Output` needs. Both `process.stdout` and a test's collector implement it. */
export interface TextSink {
  write(text: string | Uint8Array): unknown;
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
}

export interface OutputOptions {
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  /** Whether colour is allowed; false with `--no-color`. */
  readonly colour: boolean;
}

export class Output {
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  /** The colour functions for text on stdout. */
  readonly palette: Palette;
  /** The colour functions for text on stderr. */
  readonly notePalette: Palette;
  readonly #stdout: TextSink;
  readonly #stderr: TextSink;

  constructor(
    stdout: TextSink,
    stderr: TextSink,
    options: OutputOptions,
    env: Readonly<Record<string, string | undefined>>,
  ) {
    this.json = options.json;
    this.quiet = options.quiet;
    this.verbose = options.verbose;
    this.palette = createPalette(isColoured(stdout, options.colour, env));
    this.notePalette = createPalette(isColoured(stderr, options.colour, env));
    this.#stdout = stdout;
    this.#stderr = stderr;
  }

  /**
   * Returns an output that prints no JSON documents. Use it for a command that runs as a step of another command, so
   * that `--json` prints only the outer command's document.
   */
  withoutDocuments(): Output {
    const options = { json: true, quiet: this.quiet, verbose: this.verbose, colour: false };
    return this.json ? new Output({ write: () => true }, this.#stderr, options, {}) : this;
  }

  /** Returns an output for a step of a command whose stdout belongs to another program. Its data goes to stderr. */
  onStderr(): Output {
    const options = { json: false, quiet: this.quiet, verbose: this.verbose, colour: false };
    return this.json ? this.withoutDocuments() : new Output(this.#stderr, this.#stderr, options, {});
  }

  /** Returns an output that prints only errors and warnings, for a step whose progress is of no interest. */
  muted(): Output {
    return new Output(
      { write: () => true },
      this.#stderr,
      { json: this.json, quiet: true, verbose: false, colour: false },
      {},
    );
  }

  /** Whether stdout is a terminal and `--json` is off. */
  get interactive(): boolean {
    return this.#stdout.isTTY === true && !this.json;
  }

  /** Columns of the terminal on stdout, 80 where there is none. */
  get columns(): number {
    return this.#stdout.columns ?? 80;
  }

  /** Whether stderr is a terminal, so that a line may be rewritten in place. */
  get noteInteractive(): boolean {
    return this.#stderr.isTTY === true && !this.json && !this.quiet;
  }

  /** Prints lines of human-readable data on stdout. Prints nothing with `--json`. */
  line(...lines: readonly string[]): void {
    if (!this.json) for (const text of lines) this.#stdout.write(`${text}\n`);
  }

  table(columns: readonly (Column | string)[], rows: readonly (readonly string[])[]): void {
    for (const text of renderTable(columns, rows, this.palette.dim)) this.line(text);
  }

  /** Writes text unchanged to stdout, even with `--json`. Used for completion scripts and bare tokens. */
  raw(text: string): void {
    this.#stdout.write(text);
  }

  /** Forwards another program's output unchanged. Writes nothing with `--json`. */
  passOn(stream: 'stdout' | 'stderr', data: Uint8Array): void {
    if (!this.json) (stream === 'stdout' ? this.#stdout : this.#stderr).write(data);
  }

  /** Waits until a slow reader has caught up, so that long output does not pile up in memory. */
  async drained(signal: AbortSignal): Promise<void> {
    // An interrupt or a closed pipe only ends the wait; the program handles both itself.
    for (const sink of [this.#stdout, this.#stderr])
      if (sink instanceof Writable && sink.writableNeedDrain)
        await once(sink, 'drain', { signal }).catch(() => undefined);
  }

  /** Progress, hints and warnings on stderr; nothing with `--json` or `-q`. */
  note(...lines: readonly string[]): void {
    if (!this.json && !this.quiet) for (const text of lines) this.#stderr.write(`${text}\n`);
  }

  /** Like {@link note}, without the newline: for lines that are rewritten in place. */
  noteRaw(text: string): void {
    if (!this.json && !this.quiet) this.#stderr.write(text);
  }

  /** Rewrites the last line of a terminal on stderr. An empty text clears it. */
  progress(text: string): void {
    if (this.noteInteractive) this.#stderr.write(`\r\u001B[K${text}`);
  }

  /** Prints details on stderr, but only with `-v`. */
  detail(...lines: readonly string[]): void {
    if (!this.json && this.verbose) for (const text of lines) this.#stderr.write(`${text}\n`);
  }

  /** Prints error lines on stderr, even with `-q`. */
  complain(...lines: readonly string[]): void {
    for (const text of lines) this.#stderr.write(`${text}\n`);
  }

  /**
   * Prints a JSON document on one line if `--json` is set. A command prints one document, or one for each item of a
   * stream.
   */
  document(type: string, fields: object): void {
    if (this.json) this.#stdout.write(`${harmless(JSON.stringify({ v: 1, type, ...fields }))}\n`);
  }
}

// JSON escapes only controls below 0x20. Terminals also interpret those from 0x7f on, and bidirectional marks.
function harmless(json: string): string {
  return json.replace(
    /[\u007f-\u009f\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu,
    (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function isColoured(sink: TextSink, wanted: boolean, env: Readonly<Record<string, string | undefined>>): boolean {
  if (!wanted || (env['NO_COLOR'] ?? '') !== '' || env['TERM'] === 'dumb') return false;
  return sink.isTTY === true || (env['FORCE_COLOR'] ?? '0') !== '0';
}
