/** `robonet pool submit`. */
import { randomBytes } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import { reconnecting } from '#agent/api/reconnecting.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { Priority } from '#mesh/queue/job.ts';
import { batchesOf } from './channel.ts';
import { CALL_MS_MAX, inputLines, type Line, requirePipedInput } from './command-input.ts';
import type { JobRequest } from './contract.ts';
import { errors, reusedIdFault } from './errors.ts';
import { inputDigestOf } from './job.ts';
import { countOf, exitCodeOf, preview } from './job-text.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { runInOrder } from './ordered-run.ts';

/**
 * The largest input of one submission. All input is held in memory, because it is checked before the first job is
 * submitted.
 */
const INPUT_BYTES_MAX = 64 * 1024 * 1024;
const COMPARED_PER_CALL = 400;
const UNCHANGED = { effect: 'No job was submitted.', changedNothing: true };

export async function submit(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const [pool = '', ...inputs] = invocation.arguments;
  const prefix = invocation.text('id') ?? randomBytes(6).toString('base64url').replaceAll(/[-_]/g, 'x');
  const lines = inputs.length > 0 ? inputs.map((text, index) => ({ number: index + 1, text })) : await readInput(pool);
  const jobs = lines.map((line) => ({
    id: inputs.length === 1 ? prefix : `${prefix}-${String(line.number)}`,
    input: inputOf(line, invocation.flag('jsonInput')),
  }));
  const options = {
    pool,
    priority: invocation.text('priority') as Priority | undefined,
    retries: invocation.number('retries'),
    timeoutMs: invocation.number('timeout'),
  };
  const { pools } = await client.call('pools.status', {}, { signal, timeoutMs: CALL_MS_MAX });
  const duplicates = invocation.text('id') === undefined ? 0 : await countDuplicates(client, pool, jobs, signal);
  const counted = `${countOf(jobs.length - (duplicates ?? 0), 'job')} to pool ${pool}`;
  const repeated =
    duplicates === 0
      ? ''
      : `${duplicates === null ? 'duplicates' : countOf(duplicates, 'duplicate')} that the pool already has`;
  const run = async (): Promise<number | undefined> => {
    if (!pools.some(({ name, workers }) => name === pool && workers.length > 0))
      output.note(
        printable(`pool ${pool} has no workers yet; jobs wait for \`robonet worker start ${pool} -- COMMAND\``),
      );

    if (invocation.flag('wait')) {
      if (repeated !== '') output.note(`not running again: ${repeated}`);
      const open = (body: () => AsyncIterable<Uint8Array>) =>
        reconnecting(client, () => client.stream('pools.run', options, { body: body(), signal }), context);
      const { failed, total } = await runInOrder({ items: [jobs], window: Infinity, isLine: true, open }, context);
      return exitCodeOf(failed, total);
    }
    let submitted = 0;
    try {
      for (const batch of batchesOf<JobRequest>(jobs, (job) => JSON.stringify(job).length)) {
        await client.call('pools.submit', { ...options, jobs: batch }, { signal, timeoutMs: CALL_MS_MAX });
        submitted += batch.length;
      }
    } catch (error) {
      if (!isFault(error) || (submitted === 0 && error.retry === 'never')) throw error;
      const effect = `At least ${String(submitted)} of ${countOf(jobs.length, 'job')} were accepted. Repeating this with \`--id ${prefix}\` adds only the others.`;
      throw new Fault(error, error.message, { effect, cause: error });
    }
    const ids = jobs.map(({ id }) => id);
    output.document('pool-submitted', { pool, ids, duplicates });
    output.line(
      printable(
        `submitted ${counted}${repeated && `, and skipped ${repeated}`}: ${[...new Set([ids[0], ids.at(-1)])].join(' to ')}`,
      ),
    );
    return undefined;
  };
  const plan = { steps: [`submit ${counted}${repeated && `, and skip ${repeated}`}`] };
  return runLocalChange({ method: 'pools.submit', plan, run }, invocation, context);
}

/**
 * Returns how many of the jobs the pool already has, or null if its coordinator cannot be asked. Throws if an id
 * is in use with different input.
 */
async function countDuplicates(
  client: AgentClient,
  pool: string,
  jobs: readonly JobRequest[],
  signal: AbortSignal,
): Promise<number | null> {
  let count = 0;
  for (let at = 0; at < jobs.length; at += COMPARED_PER_CALL) {
    const digests = jobs
      .slice(at, at + COMPARED_PER_CALL)
      .map(({ id, input }): [string, string] => [id, inputDigestOf(JSON.stringify(input))]);
    // Any fault is taken as "unknown". The coordinator compares the ids again during the submission.
    const found = await client
      .call('pools.compare', { pool, jobs: digests }, { signal, timeoutMs: CALL_MS_MAX })
      .catch((error: unknown) => {
        if (!isFault(error) || signal.aborted) throw error;
        return null;
      });
    if (found === null) return null;
    if (found.changed[0] !== undefined) throw reusedIdFault(pool, found.changed[0], UNCHANGED.effect);
    count += found.same;
  }
  return count;
}

async function readInput(pool: string): Promise<readonly Line[]> {
  requirePipedInput(`seq 10 | robonet pool submit ${pool}`);
  const all: Line[] = [];
  let bytes = 0;
  try {
    for await (const lines of inputLines())
      for (const line of lines) {
        all.push(line);
        bytes += LIMITS.jobOverheadBytes * 4 + line.text.length;
        if (bytes > INPUT_BYTES_MAX)
          throw new Fault(errors.poolRequestRefused, 'the input is too long for one submission', {
            next: 'Split it, or use `robonet map`.',
          });
      }
  } catch (error) {
    throw isFault(error) ? new Fault(error, error.message, UNCHANGED) : error;
  }
  if (all.length === 0)
    throw new Fault(errors.poolRequestRefused, 'the input is empty', {
      ...UNCHANGED,
      next: 'Give inputs as arguments, or one on each line of standard input.',
    });
  return all;
}

function inputOf({ number, text }: Line, isJson: boolean): unknown {
  const input = isJson ? jsonOf(text) : text;
  if (input === undefined)
    throw new Fault(errors.poolRequestRefused, `input ${String(number)} is not JSON: ${preview(text)}`, UNCHANGED);
  const rounded = isJson
    ? text
        .replaceAll(/"(?:\\.|[^"\\])*"/g, '')
        .match(/(?<![\d.])\d{16,}(?![\d.e])/gi)
        ?.find((digits) => String(Number(digits)) !== digits)
    : undefined;
  if (rounded !== undefined)
    throw new Fault(
      errors.poolRequestRefused,
      `input ${String(number)}: the number ${rounded} would be rounded; put it in quotes`,
      UNCHANGED,
    );
  if (Buffer.byteLength(JSON.stringify(input)) <= LIMITS.inputBytesMax) return input;
  throw new Fault(
    errors.poolRequestRefused,
    `input ${String(number)} is longer than ${formatBytes(LIMITS.inputBytesMax)}`,
    UNCHANGED,
  );
}
