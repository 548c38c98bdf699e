/**
 * The table of which test file passed on which inputs. It is a file with one JSON line for each result, to which runs only append, so a killed
 * run keeps what it has written and several runs can share it.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

export interface Result {
  /** A test file, or a step such as `fuzz`. */
  readonly name: string;
  /** The hash of everything that the result depends on. */
  readonly key: string;
  readonly isPassed: boolean;
  /** When the test ended, in ISO 8601. */
  readonly at: string;
}

export class ResultTable {
  readonly #path: string;
  /** The latest result of each name and key. */
  readonly #latest = new Map<string, Result>();

  /**
   * Loads the table from `path`. The default is outside the checkout, so that a fresh clone of the same files finds the
   * results.
   */
  constructor(
    path = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'robonet', 'test-results.jsonl'),
  ) {
    this.#path = path;
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
    for (const line of lines) {
      const result = parseResult(line);
      if (result !== undefined) this.#latest.set(`${result.name} ${result.key}`, result);
    }
  }

  latest(name: string, key: string): Result | undefined {
    return this.#latest.get(`${name} ${key}`);
  }

  record(name: string, key: string, isPassed: boolean): void {
    const result: Result = { name, key, isPassed, at: new Date().toISOString() };
    this.#latest.set(`${name} ${key}`, result);
    mkdirSync(dirname(this.#path), { recursive: true });
    // The line break comes first, because a power cut may have left half a line.
    appendFileSync(this.#path, `\n${JSON.stringify(result)}`);
  }
}

/** Parses one line of the table. Returns undefined if it is empty or truncated, so that its test runs again. */
function parseResult(line: string): Result | undefined {
  if (line === '') return undefined;
  try {
    return JSON.parse(line) as Result;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
