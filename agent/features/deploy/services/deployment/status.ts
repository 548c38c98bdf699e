/** The state of a deployment, on any node: from its operation, and after its commit from the store. */
import { hash } from 'node:crypto';
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { matches } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import { type DeploymentView, hasEnded, isUncommitted } from '../public/deployment.ts';
import { errors } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { deploymentIdOf, isDeployment, partsOfId, STILL_STOPPED, UNCHANGED } from '../public/operations.ts';
import type { ServiceView } from '../public/schemas.ts';
import { versionOf } from '../public/versions.ts';
import { KEYS } from '../records/records.ts';
import { listServices } from '../status/views.ts';
import { fallbackOf } from './outcomes.ts';
import type { Preparations } from './preparations.ts';
import { failed, judgeRollout, type Rollout, stoppedMeanwhile, superseded } from './rollout.ts';

/** Events that follow each other within this time cause one query of the nodes. */
const COALESCE_MS = 20;
/** The time after a commit within which the scheduler has asked the nodes for their holds and stored the first stage. */
const FIRST_STAGE_MS_MAX = LIMITS.scheduleMs + 3 * LIMITS.responseMsMax;

interface Query {
  readonly name: string;
  /** Undefined for the service's latest deployment. */
  readonly id?: string | undefined;
}

/** Returns a deployment's state once it differs from the one with the tag `after`, or after some seconds. */
export async function awaitDeployment(
  parts: Parts,
  { after, ...query }: Query & { readonly after?: string | undefined },
  signal: AbortSignal,
): Promise<DeploymentView | null> {
  const { platform, progress } = parts;
  if (after === undefined) return tagged(await deploymentOf(parts, query));
  const operations = await platform.use('operations');
  const wakeup = new Wakeup();
  const subscriptions = [
    operations.onChange(wakeup.wake),
    ...[KEYS.deployments, KEYS.placements].map((keys) => platform.store.onChange(keys + query.name, wakeup.wake)),
  ];
  progress.on('change', wakeup.wake);
  try {
    const deadline = systemClock.mono() + LIMITS.deploymentWaitMsMax;
    for (;;) {
      const view = tagged(await deploymentOf(parts, query));
      if (view?.tag !== after || hasEnded(view) || systemClock.mono() > deadline) return view;
      await systemClock.sleep(COALESCE_MS, { signal });
      // Only the leader is told when a replica's state changes.
      await wakeup.sleep(LIMITS.deploymentRefreshMs, signal);
    }
  } finally {
    progress.off('change', wakeup.wake);
    for (const unsubscribe of subscriptions) unsubscribe();
  }
}

export function tagged<View extends DeploymentView | null>(view: View): View {
  return view && { ...view, tag: hash('sha256', JSON.stringify({ ...view, tag: undefined })).slice(0, 16) };
}

/** Returns null if no id is given and the service has had no deployment. */
async function deploymentOf(parts: Parts, { name, id }: Query): Promise<DeploymentView | null> {
  const { records } = parts;
  const isRecorded = (other: string | undefined): boolean =>
    other !== undefined && records.deploymentsOf(name).last?.id === other;
  const found = isRecorded(id) ? undefined : await findOperation(parts, { name, id });
  const wanted = id ?? found?.id;
  if (wanted !== undefined && !isRecorded(wanted)) {
    if (found !== undefined && found.phase !== 'rolling-out') return found;
    // This node's copy of the store may lack the commit.
    await records.deployments.get(name);
  }
  const { last } = records.deploymentsOf(name);
  if (last !== undefined && last.id === (wanted ?? last.id))
    return {
      id: last.id,
      name,
      version: last.version,
      startedAt: last.at,
      request: null,
      ...(await judge(parts, name, last)),
    };
  if (found !== undefined) {
    const spec = records.definitions.local.get(name)?.value.spec;
    const known = [last?.version, spec && versionOf(spec)];
    const version = known.find((each) => each?.startsWith(found.version)) ?? found.version;
    // A stop keeps the version, and its rollout is complete at once, which says nothing about an earlier deployment.
    if (spec?.replicas === 0 && !found.id.startsWith(STILL_STOPPED))
      return { ...found, version, ...stoppedMeanwhile(name) };
    const undo = last?.version === version ? last.undo : undefined;
    return { ...found, version, ...(await judge(parts, name, { version, undo })) };
  }
  if (id === undefined) return null;
  const lost = new Fault(
    errors.serviceDefinitionRefused,
    `the node that prepared this deployment of ${name} is offline, or no longer knows it`,
    {
      effect: 'No part of it is in effect. `robonet operations` shows whether it goes on when that node is back.',
      next: 'Run the command again.',
    },
  );
  return { id, name, version: '', startedAt: 0, request: null, ...failed(lost) };
}

async function judge(parts: Parts, name: string, deployment: Parameters<typeof judgeRollout>[0]): Promise<Rollout> {
  const canUndo = fallbackOf(parts, name) !== undefined;
  const reports = parts.nodes.reports(LIMITS.remoteResponseMsMax, name);
  const [view] =
    parts.records.definitions.local.get(name) === undefined ? [] : await listServices(parts, name, reports);
  if (view === undefined) return superseded(name);
  const { unplaced, isPostponed, ...rollout } = judgeRollout(deployment, view, canUndo);
  return {
    ...rollout,
    ...(isPostponed === true && !mayUpdateAnother(parts, view, deployment.at) && { isPostponed }),
    ...(unplaced !== undefined && !isSharing(parts, name, deployment.at) && { unplaced }),
  };
}

/**
 * Whether the scheduler may be about to update a replica that is not postponed. A node shows its postponement as soon
 * as the scheduler has asked it, which is before the scheduler stores the first stage. A replica that is still outdated
 * after that waits for a postponed one, such as a canary.
 */
function mayUpdateAnother({ platform }: Parts, { version, replicas }: ServiceView, committedAt = 0): boolean {
  if (platform.clock.wall() - committedAt > FIRST_STAGE_MS_MAX) return false;
  const outdated = replicas.filter((each) => each.version !== version && each.isPinned !== true);
  return outdated.some(({ state, postponed }) => state !== 'unreachable' && postponed === undefined);
}

/**
 * Whether a remote device may still be waiting for a global app's private values. They are sent only after the commit,
 * which takes a while on a slow link.
 */
function isSharing({ platform, records }: Parts, name: string, committedAt = 0): boolean {
  const spec = records.definitions.local.get(name)?.value.spec;
  if (spec?.mode !== 'global' || spec.secrets[PRIVATE_VALUES] === undefined) return false;
  if (platform.clock.wall() - committedAt > LIMITS.remoteSharingMsMax) return false;
  const { replicas, stoppedOn = [] } = records.placementOf(name);
  const settled = new Set([...replicas.map(({ node }) => node), ...stoppedOn]);
  return platform.members.online().some((node) => isRemote(node) && matches(node, spec) && !settled.has(node.aid));
}

async function findOperation({ platform, records }: Parts, { name, id }: Query): Promise<DeploymentView | undefined> {
  const { members, rpc } = platform;
  const ask = (node: string): Promise<DeploymentView | null> =>
    rpc.call(node, 'services.job', { name, id }, { timeoutMs: LIMITS.responseMsMax });
  if (id !== undefined) {
    const node = members.get(partsOfId(id).node);
    const mayRun = node?.liveness === 'up' || node?.liveness === 'suspect';
    // Every node has the record of a signed operation.
    return (await ask(mayRun ? node.aid : members.self().aid)) ?? undefined;
  }
  const planners = members.online().filter((node) => !isRemote(node));
  const views = await Promise.all(planners.map(({ aid }) => ask(aid).catch(ignoreFault)));
  const committedAt = records.deploymentsOf(name).last?.at ?? 0;
  return views
    .filter((view) => view != null)
    .filter((view) => isUncommitted(view) || (view.phase === 'failed' && view.startedAt > committedAt))
    .sort((a, b) => b.startedAt - a.startedAt)[0];
}

/** Returns what this node's records of operations say about a deployment. After the commit, the phase is `rolling-out`. */
export async function recordedHere(
  { platform }: Parts,
  preparations: Preparations,
  { name, id }: Query,
): Promise<DeploymentView | null> {
  const named = id === undefined ? undefined : partsOfId(id);
  const committed = {
    name,
    phase: 'rolling-out',
    progress: [],
    request: null,
    error: null,
  } satisfies Partial<DeploymentView>;
  if (id !== undefined && named?.operation.startsWith(UNCHANGED) === true)
    return { ...committed, id, version: named.version, startedAt: 0 };
  const operation = (await platform.use('operations'))
    .list()
    .filter((each) => isDeployment(each) && each.title.endsWith(` ${name}`))
    .findLast((each) => each.id === (named?.operation ?? each.id));
  if (operation === undefined) return null;
  // An operation that has ended has no input.
  const { node = operation.node, version = named?.version ?? '' } = (operation.input ?? {}) as Record<string, string>;
  const { state, startedAt, remainder, awaitedRequest, activity } = operation;
  const view = { ...committed, id: id ?? deploymentIdOf(operation.id, { node, version }), version, startedAt };
  if (state === 'done' || remainder !== undefined) return view;
  const live = preparations.liveStateOf(operation.id);
  if (state !== 'running' && live?.isCommitting !== true)
    return { ...view, phase: 'failed', error: errorOf(operation) };
  const request = platform.clock.mono() < (live?.quietUntil ?? 0) ? null : awaitedRequest;
  const progress = [...(live?.progress ?? []), ...(/^(?:trying again|waiting for)/.test(activity) ? [activity] : [])];
  return { ...view, phase: request === null ? 'preparing' : 'approval', request, progress };
}

function errorOf({ error }: OperationView): DeploymentView['error'] {
  const effect = 'The service was not changed.';
  const { losses: _losses, ...report } =
    error ??
    errorReport(new Fault(ERROR_CODE.interrupted, 'the deployment was cancelled', { effect, changedNothing: true }));
  return report;
}
