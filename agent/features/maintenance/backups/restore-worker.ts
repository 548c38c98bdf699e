/** The process in which a node plans or applies a restore. It reads a `WorkerInput`, and prints an event on each line. */
import { json } from 'node:stream/consumers';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { failureOf, shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import { parseRecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { localFault } from '#agent/features/storage/objects/public/transfer.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Invocation } from '#core/node/command-line/invocation.ts';
import { Output } from '#core/node/command-line/output.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { isPending } from '#mesh/approvals/state.ts';
import { requireBackup } from './open-backup.ts';
import { keyOfBackups } from './recovery-key.ts';
import { apply, pin, prepare, verify } from './restoration.ts';
import type { RestoreReport, WorkerEvent, WorkerInput } from './public/restore.ts';
import type { Approve } from './restore-plan.ts';
import { backupGone } from './storage/errors.ts';
import { openTarget } from './target.ts';

const POLL_MS = 100;
const QUIET_POLLS = 50;
const ROWS_PER_EVENT = 100;
const CLEAR_LINE = '\r\u001B[K';

type Emit = (event: WorkerEvent) => void;

export async function work(
  features: readonly Feature[],
  socket: string | undefined,
  input: AsyncIterable<Uint8Array>,
  { output, env, signal }: VerbContext,
): Promise<undefined> {
  const emit: Emit = (event) => output.raw(`${JSON.stringify(event)}\n`);
  const { request, key, verifies, attempt } = (await json(input)) as WorkerInput;
  const invocation = new Invocation([], { ...request, socket, scheduled: true, dryRun: attempt === undefined }, env);
  const context = { output: outputTo(emit), env, signal };
  const client = clientFor(invocation);
  try {
    const keys = parseRecoveryFile(key, 'the key');
    const isForeign = keys.storeKey !== (await keyOfBackups(client, context));
    const target = await openTarget(request.from, keys, invocation, context);
    try {
      if (attempt !== undefined && target.found !== 'ours') throw backupGone(request.from);
      requireBackup(target, request.from, isForeign ? 'the given key' : undefined);
      const backup = { folder: target.folder, keys, isForeign };
      const job = await prepare({
        backup,
        request,
        features,
        invocation,
        context,
        attempt,
        approve: approver(client, emit, signal),
      });
      if (attempt === undefined) emit({ kind: 'pinned', plan: await pin(job) });
      else emitReport(await apply(job, true, (item) => emit({ kind: 'applied', item })), emit);
      if (verifies === true) emitReport(await verify(job), emit);
    } finally {
      await target.folder.storage.close();
    }
    emit({ kind: 'end' });
  } catch (error) {
    // Without an end, the agent repeats the attempt, as after a shutdown.
    if (!signal.aborted) emit({ kind: 'end', error: { ...errorReport(localFault(error)) } });
  }
  await output.drained(signal);
}

function outputTo(emit: Emit): Output {
  const write = (kind: 'line' | 'note') => (data: string | Uint8Array) => {
    const text = String(data);
    emit({ kind: text.endsWith('\n') ? kind : 'progress', text: text.replace(CLEAR_LINE, '').trimEnd() });
  };
  const options = { json: false, quiet: false, verbose: false, colour: false };
  return new Output({ write: write('line') }, { write: write('note'), isTTY: true }, options, {});
}

function emitReport(report: RestoreReport, emit: Emit): void {
  for (const [field, rows] of Object.entries(report))
    for (let start = 0; start < rows.length; start += ROWS_PER_EVENT)
      emit({ kind: 'report', part: { [field]: rows.slice(start, start + ROWS_PER_EVENT) } });
}

/** No node has an admin's key, so a client signs. Once a request has expired, the restore goes on with what needs none. */
function approver(client: AgentClient, emit: Emit, signal: AbortSignal): Approve {
  let isUnattended = false;
  return async (request) => {
    if (request === null) return;
    const origin = client.originOf(request);
    const operator = origin?.method === 'approvals.add-operator' ? (origin.input as { name: string }).name : undefined;
    if (isUnattended) await client.call('approvals.cancel', { request });
    else emit({ kind: 'sign', request, operator });
    for (let polls = 0; !isUnattended; polls += 1) {
      if (polls === QUIET_POLLS)
        emit({
          kind: 'note',
          text: `Waiting for approval: run \`robonet approve ${shortId({ id: request })}\` as an admin.`,
        });
      const view = await client.call('request', { request });
      if (view.phase === 'done') return;
      if (view.phase === 'expired') isUnattended = true;
      else if (!isPending(view)) throw failureOf(view);
      await systemClock.sleep(polls < QUIET_POLLS ? POLL_MS : 10 * POLL_MS, { signal });
    }
    throw new Error("it needs an admin's signature, which --resume gives");
  };
}
