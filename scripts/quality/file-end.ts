/** The output line with which vitest's reporter passes a test file's result to the process that started vitest. */
import type { Tally } from './tally.ts';

export interface FileEnd {
  /** The path, relative to the repository. */
  readonly file: string;
  readonly tally: Tally;
  /** Each failed test, with the first lines of its message. */
  readonly failures: readonly string[];
  /** The name of each skipped test. */
  readonly skips?: readonly string[];
  readonly ms: number;
}

const PREFIX = '@file-end ';

export function fileEndLine(end: FileEnd): string {
  return `${PREFIX}${JSON.stringify(end)}`;
}

/** Parses a line written by `fileEndLine`. Returns undefined for any other line. */
export function parseFileEnd(line: string): FileEnd | undefined {
  return line.startsWith(PREFIX) ? (JSON.parse(line.slice(PREFIX.length)) as FileEnd) : undefined;
}
