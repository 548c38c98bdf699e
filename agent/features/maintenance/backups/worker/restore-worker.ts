/** The worker's part of a restore. */
import type { AgentClient } from '#agent/api/client.ts';
import { failureOf, shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import { parseRecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import type { Call } from '#agent/platform/contract/operation.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isPending } from '#mesh/approvals/state.ts';
import { requireBackup } from '../target/open-backup.ts';
import { keyOfBackups } from '../format/recovery-key.ts';
import { apply, pin, prepare, verify } from '../restore/restoration.ts';
import type { RestoreReport } from '../public/restore.ts';
import type { Approve } from '../restore/restore-plan.ts';
import { backupGone } from '../storage/errors.ts';
import { openTarget, type TargetAccess } from '../target/target.ts';
import type { Emit, RestoreTask } from './worker-protocol.ts';

const POLL_MS = 100;
const QUIET_POLLS = 50;
const ROWS_PER_EVENT = 100;

export async function restore(
  { request, key, verifies, attempt }: RestoreTask,
  features: readonly Feature[],
  context: TargetAccess & WorkContext,
  emit: Emit,
): Promise<void> {
  const { client, signal } = context;
  const keys = parseRecoveryFile(key, 'the key');
  const isForeign = keys.storeKey !== (await keyOfBackups(client, context));
  const target = await openTarget(request.from, keys, { ...context, bytesPerSecond: request.bandwidth });
  try {
    if (attempt !== undefined && target.found !== 'ours') throw backupGone(request.from);
    requireBackup(target, request.from, isForeign ? 'the given key' : undefined);
    const job = await prepare({
      client,
      backup: { folder: target.folder, keys, isForeign },
      request,
      features,
      isDryRun: attempt === undefined,
      context,
      attempt,
      approve: approver(client, emit, signal),
    });
    if (attempt === undefined) emit({ kind: 'pinned', plan: await pin(job) });
    else emitReport(await apply(job, (item) => emit({ kind: 'applied', item })), emit);
    if (verifies === true) emitReport(await verify(job), emit);
  } finally {
    await target.folder.storage.close();
  }
}

function emitReport(report: RestoreReport, emit: Emit): void {
  for (const [field, rows] of Object.entries(report))
    for (let start = 0; start < rows.length; start += ROWS_PER_EVENT)
      emit({ kind: 'report', part: { [field]: rows.slice(start, start + ROWS_PER_EVENT) } });
}

/** Returns a function that passes an approval request to the agent, and waits until it is approved and carried out. */
function approver(client: AgentClient, emit: Emit, signal: AbortSignal): Approve {
  let isUnattended = false;
  return async (request) => {
    if (request === null) return;
    const { method = '', input } = client.originOf(request) ?? {};
    // Every node can read the origin, and another method's input may hold a key.
    const isPublic = method.startsWith('approvals.') || method === 'remove-voter';
    const origin = { method, input: isPublic ? (input as Call['input']) : {} };
    emit({ kind: 'request', request, origin });
    for (let polls = 0; ; polls += 1) {
      const text = `Waiting for approval: run \`robonet approve ${shortId({ id: request })}\` as an admin.`;
      if (polls === QUIET_POLLS) emit({ kind: 'note', text });
      const view = await client.call('request', { request });
      if (view.phase === 'done') return;
      isUnattended ||= view.phase === 'expired';
      if (!isPending(view))
        throw isUnattended ? new Error("it needs an admin's signature, which --resume gives") : failureOf(view);
      await systemClock.sleep(polls < QUIET_POLLS ? POLL_MS : 10 * POLL_MS, { signal });
    }
  };
}
