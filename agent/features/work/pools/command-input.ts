/** What the pool commands read from their options and standard input. */
import { readFileSync } from 'node:fs';
import { variablesOf } from '#agent/cli/workload-options.ts';
import { filesAt } from '#agent/features/work/tasks/public/task-input.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Deployment } from './contract.ts';
import { errors } from './errors.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { readLines } from './lines.ts';

/**
 * The timeout of a pool command's API calls. It is longer than the agent waits for a coordinator, so that the agent's
 * own error arrives first.
 */
export const CALL_MS_MAX = 90_000;

export interface Line {
  /** The line number, starting at 1. */
  readonly number: number;
  readonly text: string;
}

export async function deploymentOf(
  invocation: Invocation,
  command: readonly string[],
  concurrency: number | undefined,
): Promise<Deployment> {
  const files = await filesAt(invocation.texts('file'));
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  if (bytes > LIMITS.filesBytesMax)
    throw new Fault(
      errors.poolRequestRefused,
      `the files have ${formatBytes(bytes)}, and at most ${formatBytes(LIMITS.filesBytesMax)} go with a worker`,
      {
        next: inTerminal('Copy larger files to the nodes with `robonet file put`.'),
      },
    );
  return {
    command,
    concurrency,
    jsonLines: invocation.flag('jsonLines'),
    needs: invocation.texts('needs').join(','),
    on: invocation.texts('on'),
    env: variablesOf(invocation, 'env'),
    files: files.map(({ name, path, isExecutable }) => ({
      name,
      isExecutable,
      base64: readFileSync(path).toString('base64'),
    })),
  };
}

/**
 * Yields the non-empty lines of standard input, in batches. At an invalid line, yields the lines before it and then
 * throws.
 */
export async function* inputLines(separator?: '\0'): AsyncGenerator<readonly Line[]> {
  let number = 0;
  for await (const texts of readLines(process.stdin, separator)) {
    const lines = texts
      .map((text) => {
        number += 1;
        return { number, text };
      })
      .filter(({ text }) => text !== '');
    const bad = lines.find(({ text }) => problemOf(text) !== undefined);
    yield bad === undefined ? lines : lines.slice(0, lines.indexOf(bad));
    if (bad !== undefined)
      throw new Fault(
        errors.poolRequestRefused,
        `line ${String(bad.number)} of the input ${problemOf(bad.text) ?? ''}`,
        {
          effect: 'This line and those after it were not run.',
        },
      );
  }
}

export function requirePipedInput(example: string): void {
  if (process.stdin.isTTY)
    throw new Fault(errors.poolRequestRefused, 'there is no input', {
      next: `Pipe in one item on each line, as in \`${example}\`.`,
    });
}

function problemOf(text: string): string | undefined {
  if (text.includes('\ufffd')) return 'is not UTF-8; convert it with iconv';
  if (text.includes('\0')) return 'contains a zero byte; `robonet map --null` reads items that end with one';
  return Buffer.byteLength(JSON.stringify(text)) > LIMITS.inputBytesMax
    ? `is longer than ${formatBytes(LIMITS.inputBytesMax)}`
    : undefined;
}
