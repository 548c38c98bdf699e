/** `robonet pool submit`. */
import { randomBytes } from 'node:crypto';
import { clientFor } from '#agent/cli/connection.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { Priority } from '#mesh/queue/job.ts';
import { batchesOf } from './channel.ts';
import { CALL_MS_MAX, inputLines, type Line, requirePipedInput } from './command-input.ts';
import type { JobRequest } from './contract.ts';
import { errors } from './errors.ts';
import { countOf, exitCodeOf, preview } from './job-text.ts';
import { POOL_LIMITS as LIMITS } from './limits.ts';
import { parseJson } from './lines.ts';
import { runInOrder } from './ordered-run.ts';

/** All input is checked before the first job is submitted, so it is held in memory. */
const INPUT_BYTES_MAX = 64 * 1024 * 1024;
const UNCHANGED = { effect: 'No job was submitted.' };

export async function submit(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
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
  if (invocation.flag('dryRun')) return sayWould(context, `submit ${countOf(jobs.length, 'job')} to pool ${pool}, except ids that it already has`);
  if (!pools.some(({ name, workers }) => name === pool && workers.length > 0))
    output.note(printable(`pool ${pool} has no workers yet; jobs wait for \`robonet worker start ${pool} -- COMMAND\``));

  if (invocation.flag('wait')) {
    const open = (body: AsyncIterable<Uint8Array>) => client.stream('pools.run', options, { body, signal });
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
  output.document('pool-submitted', { pool, ids });
  output.line(printable(`submitted ${countOf(ids.length, 'job')} to pool ${pool}: ${[...new Set([ids[0], ids.at(-1)])].join(' to ')}`));
  return undefined;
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
          throw new Fault(errors['RN-POOL-002'], 'the input is too long for one submission', { next: 'Split it, or use `robonet map`.' });
      }
  } catch (error) {
    throw isFault(error) ? new Fault(error, error.message, UNCHANGED) : error;
  }
  if (all.length === 0)
    throw new Fault(errors['RN-POOL-002'], 'the input is empty', { ...UNCHANGED, next: 'Give inputs as arguments, or one on each line of standard input.' });
  return all;
}

function inputOf({ number, text }: Line, isJson: boolean): unknown {
  const input = isJson ? parseJson(text) : text;
  if (input === undefined) throw new Fault(errors['RN-POOL-002'], `input ${String(number)} is not JSON: ${preview(text)}`, UNCHANGED);
  if (Buffer.byteLength(JSON.stringify(input)) <= LIMITS.inputBytesMax) return input;
  throw new Fault(errors['RN-POOL-002'], `input ${String(number)} is longer than ${formatBytes(LIMITS.inputBytesMax)}`, UNCHANGED);
}
