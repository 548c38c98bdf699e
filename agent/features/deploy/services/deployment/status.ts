/** The state of a deployment, on any node: from its operation, and after its commit from the leader's record. */
import type { OperationView } from '#agent/platform/operations/view.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import type { Parts } from '../cluster/parts.ts';
import { type DeploymentView, isUncommitted } from '../public/deployment.ts';
import { errors } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { deploymentIdOf, orderOf, partsOfId, STILL_STOPPED, UNCHANGED } from '../public/operations.ts';
import { versionOf } from '../public/versions.ts';
import { statusOf } from '../records/records.ts';
import type { RolloutStatus } from '../records/rollout-status.ts';
import { listServices } from '../status/views.ts';
import { failureOf } from './operation-failure.ts';
import { assessRollout } from './outcomes.ts';
import type { Preparations } from './preparations.ts';
import { type Deployment, isInEffect } from './judge-rollout.ts';
import { describeStatus, failed, type Rollout, stoppedMeanwhile, superseded } from './rollout.ts';

export interface Query {
  readonly name: string;
  /** Undefined for the service's latest deployment. */
  readonly id?: string | undefined;
}

/** Returns null if no id is given and the service has had no deployment. */
export async function deploymentOf(parts: Parts, { name, id }: Query): Promise<DeploymentView | null> {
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
  if (last !== undefined && last.id === (wanted ?? last.id)) {
    const rollout = await rolloutOf(parts, name, last, hasOtherLeader(parts) ? undefined : statusOf(last));
    return { id: last.id, name, version: last.version, startedAt: last.at, request: null, ...rollout };
  }
  if (found !== undefined) return withoutRecord(parts, found);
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

/** Whether the leader runs another release, as it may during an upgrade. An older leader records no status. */
function hasOtherLeader({ platform: { members } }: Parts): boolean {
  const release = members.online().find(({ leader }) => leader)?.capabilities?.agentVersion;
  return release !== undefined && release !== members.self().capabilities?.agentVersion;
}

/**
 * Returns the state of a deployment that has changed nothing, or whose record a later deployment has replaced. It
 * shares the fate of its version.
 */
async function withoutRecord(parts: Parts, found: DeploymentView): Promise<DeploymentView> {
  const { name, id } = found;
  const { last } = parts.records.deploymentsOf(name);
  const spec = parts.records.definitions.local.get(name)?.value.spec;
  const known = [last?.version, spec && versionOf(spec)];
  const version = known.find((each) => each?.startsWith(found.version)) ?? found.version;
  // A stop keeps the version, and its rollout is complete at once, which says nothing about an earlier deployment.
  if (spec?.replicas === 0 && !id.startsWith(STILL_STOPPED)) return { ...found, version, ...stoppedMeanwhile(name) };
  const undo = last?.version === version ? last.undo : undefined;
  return { ...found, version, ...(await rolloutOf(parts, name, { version, undo }, undefined)) };
}

/** Describes the `recorded` status. Without one, this node assesses the rollout as the leader would. */
async function rolloutOf(
  parts: Parts,
  name: string,
  deployment: Deployment,
  recorded: RolloutStatus | undefined,
): Promise<Rollout> {
  const reports = parts.nodes.reports(LIMITS.remoteResponseMsMax, name);
  const exists = parts.records.definitions.local.get(name) !== undefined;
  const [view] = exists ? await listServices(parts, name, reports) : [];
  if (view === undefined || !isInEffect(deployment, view)) return superseded(name);
  return describeStatus(recorded ?? assessRollout(parts, deployment, view), deployment, view);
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
  const responses = await Promise.all(planners.map(({ aid }) => ask(aid).catch(ignoreFault)));
  const views = responses.filter((view) => view != null);
  const revision = records.definitions.local.get(name)?.revision ?? 0;
  // A failed preparation is the latest news until the definition that it was to replace has changed.
  return views.find(isUncommitted) ?? views.find((view) => view.phase === 'failed' && view.revision === revision);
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
  const operations = (await platform.use('operations')).list();
  const operation = operations.findLast((each) =>
    named === undefined ? orderOf(each)?.name === name : each.id === named.operation,
  );
  if (operation === undefined) return null;
  const order = orderOf(operation);
  if (order !== undefined && order.name !== name) return null;
  const { node = operation.node, version = named?.version ?? '', revision } = order ?? {};
  const { state, startedAt, remainder, awaitedRequest, activity, isWaiting } = operation;
  const view = { ...committed, id: id ?? deploymentIdOf(operation.id, { node, version }), version, startedAt };
  if (state === 'done' || remainder !== undefined) return view;
  const live = preparations.liveStateOf(operation.id);
  if (state !== 'running' && live?.isCommitting !== true)
    return { ...view, revision, phase: 'failed', error: errorOf(operation) };
  const request = live?.isUpToVoters === true ? null : awaitedRequest;
  const progress = [...(live?.progress ?? []), ...(isWaiting === true ? [activity] : [])];
  return { ...view, revision, phase: request === null ? 'preparing' : 'approval', request, progress };
}

function errorOf(operation: OperationView): DeploymentView['error'] {
  const { losses: _losses, ...report } = operation.error ?? errorReport(failureOf(operation));
  return report;
}
