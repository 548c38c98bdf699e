/** The state of a deployment, on any node: from the node that prepares it, and after its commit from the store. */
import type { DeploymentView } from '../public/deployment.ts';
import { errors } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Parts } from '../cluster/parts.ts';
import { listServices } from '../status/views.ts';
import { isUncommitted } from './jobs.ts';
import { fallbackOf } from './outcomes.ts';
import { failed, judgeRollout, type Rollout, superseded } from './rollout.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { matches } from '../cluster/nodes.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';

/**
 * Returns the state of the service's deployment with this id, or of its latest deployment if `id` is undefined. Null if
 * the service has had none.
 */
export async function deploymentOf(parts: Parts, name: string, id: string | undefined): Promise<DeploymentView | null> {
  const { records } = parts;
  const isRecorded = (other: string | undefined): boolean =>
    other !== undefined && records.deploymentsOf(name).last?.id === other;
  const job = isRecorded(id) ? undefined : await findJob(parts, name, id);
  const wanted = id ?? job?.id;
  if (wanted !== undefined && !isRecorded(wanted)) {
    if (job !== undefined && job.phase !== 'rolling-out') return job;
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
  if (job !== undefined) {
    const undo = last?.version === job.version ? last.undo : undefined;
    return { ...job, ...(await judge(parts, name, { version: job.version, undo })) };
  }
  if (id === undefined) return null;
  const lost = new Fault(
    errors.serviceDefinitionRefused,
    `the node that prepared this deployment of ${name} is offline, or no longer knows it`,
    {
      effect: 'No part of it is in effect. If it waits for approval, that still applies it as a whole.',
      next: 'Run the command again.',
    },
  );
  return { id, name, version: '', startedAt: 0, request: null, ...failed(lost) };
}

async function judge(parts: Parts, name: string, deployment: Parameters<typeof judgeRollout>[0]): Promise<Rollout> {
  const canUndo = fallbackOf(parts, name) !== undefined;
  const reports = parts.nodes.reports(LIMITS.remoteResponseMsMax);
  const [view] =
    parts.records.definitions.local.get(name) === undefined ? [] : await listServices(parts, name, reports);
  if (view === undefined) return superseded(name);
  const { unplaced, ...rollout } = judgeRollout(deployment, view, canUndo);
  return unplaced === undefined || isSharing(parts, name, deployment.at) ? rollout : { ...rollout, unplaced };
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

async function findJob(
  { platform, records }: Parts,
  name: string,
  id: string | undefined,
): Promise<DeploymentView | undefined> {
  const ask = (node: string): Promise<DeploymentView | null> =>
    platform.rpc.call(node, 'services.job', { name, id }, { timeoutMs: LIMITS.responseMsMax });
  if (id !== undefined) {
    const node = platform.members.get(id.split('@')[1] ?? '');
    const mayRun = node?.liveness === 'up' || node?.liveness === 'suspect';
    return mayRun ? ((await ask(node.aid)) ?? undefined) : undefined;
  }
  const skipSilent = (error: unknown): null => {
    if (isFault(error)) return null;
    throw error;
  };
  const planners = platform.members.online().filter((node) => !isRemote(node));
  const jobs = await Promise.all(planners.map(({ aid }) => ask(aid).catch(skipSilent)));
  const committedAt = records.deploymentsOf(name).last?.at ?? 0;
  return jobs
    .filter((job) => job !== null)
    .filter((job) => isUncommitted(job) || (job.phase === 'failed' && job.startedAt > committedAt))
    .sort((a, b) => b.startedAt - a.startedAt)[0];
}
