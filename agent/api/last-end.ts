/**
 * Records the fault that ended the agent, for commands that find no agent. The file is in the run directory, because a full or broken state directory
 * may be the cause. It exists from the failure until the next start or boot, and only informs.
 */
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { type ErrorReport, errorReport } from '#core/node/command-line/report.ts';
import { attempt, ensureDirectory, readWholeFile, removeFile, replaceFile } from '#core/node/disk.ts';
import { END_BYTES_MAX } from './limits.ts';

export interface LastEnd extends Pick<ErrorReport, 'code' | 'message' | 'next' | 'retry'> {
  /** When the agent exited, in milliseconds since 1970. */
  readonly at: number;
}

const RUN_DIRECTORY_MODE = 0o750;
/** The mode of the record file, which the users of the socket can read. */
const END_MODE = 0o640;

/** Records the fault that ended the agent. A failure to write it is ignored, because the log has the fault too. */
export function rememberEnd(runDirectory: string, error: unknown, at: number): void {
  const { code, message, next, retry } = errorReport(error);
  // A second agent that was refused must not report on the one that runs.
  if (code === ERROR_CODE.stateDirectoryInUse) return;
  unlessBroken(() => {
    ensureDirectory(runDirectory, RUN_DIRECTORY_MODE);
    replaceFile(
      pathIn(runDirectory),
      utf8(JSON.stringify({ at, code, message, next, retry } satisfies LastEnd)),
      END_MODE,
    );
    // The unit's umask removes the group's permission.
    attempt('write', pathIn(runDirectory), () => chmodSync(pathIn(runDirectory), END_MODE));
  });
}

/** Deletes the record of the agent's last fault. Call it when the agent has started, or has stopped cleanly. */
export function forgetEnd(runDirectory: string): void {
  unlessBroken(() => removeFile(pathIn(runDirectory)));
}

/** Returns the fault that ended the agent, or undefined if none is recorded or the record cannot be read. */
export function lastEnd(runDirectory: string): LastEnd | undefined {
  const bytes = unlessBroken(() => readWholeFile(pathIn(runDirectory), END_BYTES_MAX));
  return bytes === undefined ? undefined : parseEnd(textOf(bytes) ?? '');
}

/** Describes the agent's last exit as a clause: "it exited at … with RN-…: what happened". */
export function endWords({ at, code, message }: LastEnd): string {
  return `it exited at ${formatTimestamp(at)} with ${code}: ${message}`;
}

function pathIn(runDirectory: string): string {
  return join(runDirectory, 'ended.json');
}

function parseEnd(text: string): LastEnd | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const { at, code, message, next, retry } = value as Readonly<Record<string, unknown>>;
  if (
    typeof at !== 'number' ||
    typeof code !== 'string' ||
    typeof message !== 'string' ||
    typeof next !== 'string' ||
    typeof retry !== 'string'
  )
    return undefined;
  return { at, code, message, next, retry };
}

function unlessBroken<Value>(action: () => Value): Value | undefined {
  try {
    return action();
  } catch (error) {
    if (!isFault(error)) throw error;
    return undefined;
  }
}
