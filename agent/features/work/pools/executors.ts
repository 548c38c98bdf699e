/** Executors that run a job as one command, or as a function call. */
import { isUtf8 } from 'node:buffer';
import { messageOf } from '#core/node/command-line/report.ts';
import { commandFor } from './arguments.ts';
import type { RunningJob } from './contract.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import type { Launch, Process } from './processes.ts';
import { type Executor, OUTPUT_TOO_LARGE, type Result } from './worker.ts';

/**
 * Returns whether an exit code counts as a crash. A shell reports "cannot execute" as 126, "not found" as 127, and a
 * signal as 128 plus its number.
 */
const isCrash = (code: number | null): boolean =>
  code === null || code === 126 || code === 127 || (code > 128 && code < 160);

/** Starts the command once for each job, with the input as an argument. */
export function commandExecutor(launch: Launch, template: readonly string[], isNumbered = false): Executor {
  return {
    start: ({ id, input, attempt, token, timeoutMs }) => {
      const item: unknown = JSON.parse(input);
      const variables = { ROBONET_JOB_ID: id, ROBONET_ATTEMPT: String(attempt), ROBONET_FENCING_TOKEN: String(token) };
      try {
        const child = launch(
          commandFor(template, typeof item === 'string' ? item : input, isNumbered ? id : undefined),
          variables,
          timeoutMs,
        );
        return { result: resultOf(child), stop: () => child.stop() };
      } catch (error) {
        return {
          result: Promise.resolve({ kind: 'failed', reason: `did not start: ${messageOf(error)}` }),
          stop: () => undefined,
        };
      }
    },
  };
}

async function resultOf(child: Process): Promise<Result> {
  let stdout = Buffer.alloc(0);
  child.stdin.end();
  child.stdout.on('data', (chunk: Buffer) => {
    if (stdout.length > LIMITS.outputBytesMax) return;
    stdout = Buffer.concat([stdout, chunk]);
    if (stdout.length > LIMITS.outputBytesMax) child.stop();
  });
  const { code, reason, stderr } = await child.exit;
  if (stdout.length > LIMITS.outputBytesMax) return OUTPUT_TOO_LARGE;
  const streams = {
    output: JSON.stringify(isUtf8(stdout) ? stdout.toString() : { base64: stdout.toString('base64') }),
    stderr: stderr === '' ? undefined : stderr,
  };
  return code === 0
    ? { kind: 'succeeded', ...streams }
    : { kind: isCrash(code) ? 'crashed' : 'failed', reason, ...streams };
}

export function functionExecutor(handler: (job: RunningJob) => unknown): Executor {
  return {
    start: ({ id, input, attempt, token }) => {
      const stopped = new AbortController();
      const { promise, resolve } = Promise.withResolvers<Result>();
      const run = async (): Promise<string> =>
        JSON.stringify(
          (await handler({ id, input: JSON.parse(input), attempt, token, signal: stopped.signal })) ?? null,
        );
      run().then(
        (output) => resolve({ kind: 'succeeded', output }),
        (error: unknown) => resolve({ kind: 'failed', reason: messageOf(error) }),
      );
      return {
        result: promise,
        stop: (why) => {
          resolve({ kind: 'failed', reason: why });
          stopped.abort();
        },
      };
    },
  };
}
