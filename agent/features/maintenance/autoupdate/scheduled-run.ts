/** The step of the nodes' workflow: records a run, and follows its rollout. A repeated call continues the same run. */
import { ensureOperation } from '#agent/features/cluster/members/public/rollout/approved.ts';
import { isOnline, listOf, nextMove, whyLeft } from '#agent/features/cluster/members/public/rollout/rule.ts';
import { decide, type Stop } from '#agent/features/cluster/members/public/rollout/steps.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { type Fault, ignoreFault } from '#core/errors/fault.ts';
import type { RunResult } from './public/schemas.ts';
import { stopped } from './public/errors.ts';
import { nodeRollout, resultsOf } from './node-rollout.ts';
import {
  isCovered,
  isLongOffline,
  type NodePolicy,
  nodePolicyOf,
  NODES_WORKFLOW,
  type Records,
  type Run,
  type RunStep,
} from './records.ts';

/**
 * Records a run of the nodes' schedule, and waits for its rollout. Throws if the update stops at a node, or is
 * cancelled.
 */
export async function runNodes(
  platform: Platform,
  records: Records,
  id: string,
  signal: AbortSignal,
): Promise<RunResult> {
  const policy = nodePolicyOf(platform, records);
  if (policy === undefined) throw stopped('no schedule for updating nodes is approved');
  const isRecorded = (await records.runs.get('run'))?.value.id === id;
  if (!isRecorded) await records.runs.put('run', await draftRun(platform, records, policy, id));
  const operations = await platform.use('operations');
  for (;;) {
    const operation =
      nodeRollout.current(platform)?.rollout === id ? await ensureOperation(platform, nodeRollout) : undefined;
    if (operation === undefined) return outcomeOf(platform, records, id, signal);
    for await (const item of operations.follow(operation.id, signal)) {
      if (item.kind === 'state' && item.operation.state === 'failed')
        throw stopped(item.operation.error?.message ?? '');
    }
  }
}

async function draftRun(platform: Platform, records: Records, policy: NodePolicy, id: string): Promise<Run> {
  const { api, members, clock } = platform;
  const workflowRun = await api.call('workflows.show', { run: id }).catch(ignoreFault);
  const isUnattended = workflowRun?.trigger.kind !== 'manual';
  const steps: RunStep[] = [];
  // A node that went offline in an earlier update may be broken by it. Only a run that a person starts continues
  // without that node.
  for (const { key: aid } of records.unfinished.local.list('').entries) {
    const node = members.get(aid);
    const isMissing = node !== undefined && isCovered(policy, node) && !isOnline(node);
    const isPassedOver = !isMissing || (!isUnattended && isLongOffline(node, clock.wall()));
    if (isPassedOver) await records.unfinished.delete(aid);
    else steps.push({ node: aid, state: 'changing', text: '', since: node.lastSeen ?? 0 });
  }
  const nodes = members.list().flatMap((node) => (isCovered(policy, node) ? node.aid : []));
  return { id, startedAt: clock.wall(), isUnattended, nodes, steps };
}

async function outcomeOf(platform: Platform, records: Records, id: string, signal: AbortSignal): Promise<RunResult> {
  const snapshot = nodeRollout.read(platform, { rollout: id });
  const run = records.runs.local.get('run')?.value;
  if (snapshot === undefined || run === undefined) throw stopped('the update was cancelled');
  const move = await decide({ platform, signal }, nodeRollout.policy, snapshot);
  if (move.kind === 'stop') throw snapshot.faultOf(move);
  // A node that has returned just now is updated by the next operation.
  const left = move.kind === 'done' ? move.left : snapshot.participants.filter(({ state }) => state === 'due');
  const skipped = left.map((each) => `${each.node.name}: skipped for now, because ${whyLeft(each)}`);
  const isServerMissing = left.some(({ mayBeAway, hold }) => !mayBeAway && hold === undefined);
  const text = [...resultsOf(platform, run), ...skipped].join('. ') || 'no node is covered';
  return { text, ...(isServerMissing && { isIncomplete: true }) };
}

/** Returns why the latest run has stopped. Undefined if it has not stopped. */
function stopOf(platform: Platform): { readonly stop: Stop; readonly fault: Fault } | undefined {
  const input = nodeRollout.current(platform);
  const snapshot = input && nodeRollout.read(platform, input);
  const move = snapshot && nextMove(snapshot.participants, nodeRollout.policy, platform.clock.wall());
  return snapshot !== undefined && move?.kind === 'stop' ? { stop: move, fault: snapshot.faultOf(move) } : undefined;
}

/**
 * Notifies the owner once that a run has stopped, even long after its workflow has ended. Uses the workflow's own alert
 * source and key, so that only one message is sent.
 */
export async function notifyOfStop(platform: Platform, { runs }: Records): Promise<void> {
  const stored = runs.local.get('run');
  const fault = stopOf(platform)?.fault;
  if (stored === undefined || stored.value.isStopReported === true || fault === undefined) return;
  const summary = `Not all nodes' packages were updated: ${fault.message}`.slice(0, 1_000);
  const notification = { source: NODES_WORKFLOW, summary, severity: 'warning', key: stored.value.id } as const;
  await platform.api
    .call('alerts.notify', notification)
    .then(() => runs.put('run', { ...stored.value, isStopReported: true }, { ifRevision: stored.revision }))
    .catch(ignoreFault);
}

/** Returns the problem for nodes that went offline during their update, which cannot report their own failure. */
export function problemsOfRun(platform: Platform): readonly Problem[] {
  const stop = stopOf(platform)?.stop;
  if (stop?.cause !== 'lost') return [];
  const again = remedy('repairs', 'auto-update nodes --now', ['autoupdate.schedule-nodes', {}], { role: 'admin-key' });
  return [
    {
      code: 'AUTOUPDATE_FAILED',
      severity: 'warning',
      scope: 'mesh',
      text: `${listOf(stop.at)} went offline in an update of packages, so no further node is updated`,
      ...advise`Check whether that node still starts. To update the others without it, run ${again}.`,
    },
  ];
}
