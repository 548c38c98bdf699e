/**
 * Runs a scheduled update of the nodes' packages as a rollout. Each node records its step of a run, so a repeated
 * request repeats no work.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { type ApprovedRollout, wasCancelled } from '#agent/features/cluster/members/public/rollout/approved.ts';
import { isOnline, type Participant } from '#agent/features/cluster/members/public/rollout/rule.ts';
import type { Stop } from '#agent/features/cluster/members/public/rollout/steps.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';
import { MAINTENANCE_SKILL } from '#agent/platform/peers/selection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { type Fault, ignoreFault, isFault } from '#core/errors/fault.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { stopped } from './public/errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { systemStateOf } from './public/system-state.ts';
import {
  isCovered,
  isUnderWay,
  nodePolicyOf,
  recordsOf,
  type Run,
  type RunStep,
  UPDATE_OF_PACKAGES,
} from './records.ts';

const input = z.object({ rollout: z.string().max(100) });
type Input = z.output<typeof input>;

/** Patterns that match a node's refusals to update. Every release uses this wording. */
const ANOTHER_IS_UPDATING = /is still being updated/;
const OUTSIDE_SCHEDULE = /allows no update now/;

export const nodeRollout: ApprovedRollout<Input> = {
  kind: {
    name: 'autoupdate.nodes',
    input,
    needsAdmin: true,
    needsNoRights: true,
    endsOnFailure: true,
    patienceMs: 2 * HOUR,
    settleMs: 10 * SECOND,
    title: () => "updating the nodes' packages on their schedule",
    locks: () => ['scheduled packages'],
    permits: () => false,
  },
  policy: { nodesAtOnce: 1, lostAfterMs: LIMITS.undoMsMax, lostCanariesMax: 0, waitsForHolds: false },
  verb: 'updating',

  current(platform) {
    const run = approvedRun(platform);
    return run && { rollout: run.value.id };
  },

  read(platform, { rollout }) {
    const stored = approvedRun(platform);
    if (stored?.value.id !== rollout) return undefined;
    const run = stored.value;
    return {
      what: UPDATE_OF_PACKAGES,
      isUnattended: run.isUnattended,
      participants: platform.members.list().map((node) => participantOf(platform, run, node)),
      begin: (nodes) => {
        const since = platform.clock.wall();
        const begun = nodes.map((node): RunStep => ({ node, state: 'preparing', text: '', since }));
        return saveSteps(platform, stored, [...run.steps, ...begun]);
      },
      faultOf: (stop) => faultOf(platform, run, stop),
    };
  },

  async poll({ platform, input: { rollout }, id, signal }) {
    const stored = approvedRun(platform);
    if (stored?.value.id !== rollout) return [];
    const workflowRun = await platform.api.call('workflows.show', { run: rollout }).catch(ignoreFault);
    const isCancelled = workflowRun?.state === 'cancelled' || workflowRun?.cancelledBy != null;
    if (isCancelled) await (await platform.use('operations')).cancel(id);
    signal.throwIfAborted();
    const before = stored.value.steps;
    const reports = await Promise.all(before.map((step) => askNode(platform, stored.value, step, signal)));
    const steps = reports.filter((step) => step !== undefined);
    if (!isDeepStrictEqual(steps, before)) await saveSteps(platform, stored, steps);
    return [];
  },
};

interface StoredRun {
  readonly value: Run;
  readonly revision: number;
}

/** Returns the latest run. Undefined if it was cancelled or its schedule has ended. */
function approvedRun({ store }: Platform): StoredRun | undefined {
  const { nodePolicy, runs } = recordsOf(store);
  const run = runs.local.get('run');
  const isApproved = nodePolicy.local.get('nodes') !== undefined;
  return run === undefined || !isApproved || wasCancelled(store, run.value.id) ? undefined : run;
}

function participantOf(platform: Platform, run: Run, node: NodeView): Participant {
  const policy = nodePolicyOf(platform, recordsOf(platform.store));
  const step = run.steps.find((each) => each.node === node.aid);
  const isDue = run.nodes.includes(node.aid) && policy !== undefined && isCovered(policy, node);
  const isLeftDrained = node.capabilities?.skills.includes(MAINTENANCE_SKILL) === true;
  // A failure on an edge node must not keep the servers from their updates.
  const hasFailedAsServer = classOf(node) === 'server' && systemStateOf(node).update?.state === 'failed';
  return {
    node,
    state: step?.state ?? (isDue ? 'due' : 'excluded'),
    since: step?.since,
    mayBeAway: isOftenAway(platform, node),
    hasFailedBefore: isLeftDrained || hasFailedAsServer,
  };
}

/**
 * Stores the run's steps. Also writes an `unfinished/` key for each node that is being changed, which the nodes and
 * later runs read.
 */
async function saveSteps(platform: Platform, { value, revision }: StoredRun, steps: readonly RunStep[]): Promise<void> {
  const unfinished = (node: string): string => `unfinished/${node}`;
  const changing = steps.filter(({ state }) => state === 'changing').map(({ node }) => node);
  const ended = value.steps.filter(({ state, node }) => state === 'changing' && !changing.includes(node));
  await platform.store.at('trusted/', z.unknown()).transact({
    checks: [{ kind: 'revision', key: 'run', equals: revision }],
    writes: [
      { kind: 'put', key: 'run', value: { ...value, steps } },
      ...changing.map((node) => ({ kind: 'put', key: unfinished(node), value: value.id }) as const),
      ...ended.map(({ node }) => ({ kind: 'delete', key: unfinished(node) }) as const),
    ],
  });
}

/** Returns the step as the node reports it, or undefined if the node is due again. */
async function askNode(platform: Platform, run: Run, step: RunStep, signal: AbortSignal): Promise<RunStep | undefined> {
  const { members, rpc, clock } = platform;
  const node = members.get(step.node);
  if (node === undefined || !isUnderWay(step) || !isOnline(node)) return step;
  const { failingSince = clock.wall(), ...reached } = step;
  try {
    const request = { run: run.id, isUnattended: run.isUnattended };
    const { phase, text, isPostponed, isDownloading } = await rpc.call(node.aid, 'autoupdate.update-here', request, {
      signal,
    });
    if (isPostponed === true) return undefined;
    if (phase === 'done' || phase === 'failed') return { ...reached, state: phase, text };
    return { ...reached, state: isDownloading === true ? 'preparing' : 'changing' };
  } catch (error) {
    if (!isFault(error) || signal.aborted) throw error;
    const isLate = clock.wall() - run.startedAt > LIMITS.windowMs;
    if (isLate && OUTSIDE_SCHEDULE.test(error.message))
      return { ...reached, state: 'excluded', text: 'skipped until the next scheduled time' };
    const isFinal = clock.wall() - failingSince >= retryMsOf(error);
    return isFinal ? { ...reached, state: 'failed', text: error.message } : { ...reached, failingSince };
  }
}

/** Returns how long a node may keep responding with this error before its step fails. */
function retryMsOf({ code, message }: Fault): number {
  if (code === ERROR_CODE.unattendedUpdateStopped && !ANOTHER_IS_UPDATING.test(message)) return 0;
  return code === ERROR_CODE.unexpectedError ? LIMITS.unexpectedErrorsMs : LIMITS.undoMsMax;
}

/** Returns one sentence for each node whose step is done or was skipped, in the order of the steps. */
export function resultsOf({ members }: Platform, { steps }: Run): readonly string[] {
  return steps
    .filter(({ state }) => state === 'done' || state === 'excluded')
    .map(({ node, text }) => `${members.get(node)?.name ?? 'a former member'}: ${text}`);
}

function faultOf(platform: Platform, run: Run, { cause, at }: Stop): Fault {
  const causes = at.map(({ node }) => {
    const text = run.steps.find((step) => step.node === node.aid)?.text ?? '';
    return `the update stopped at ${node.name}: ${cause === 'lost' ? 'it went offline in its update, and has not returned' : text}`;
  });
  const passOver = 'Check that node. `robonet auto-update nodes --now` updates the others without it.';
  return stopped([...causes, ...resultsOf(platform, run)].join('. '), cause === 'lost' ? passOver : undefined);
}
