/** The state of a service, as people read it in lists, sentences and on the web page. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Subset } from '#agent/platform/contract/vocabulary.ts';
import type { ReplicaStatus, ServiceView } from './schemas.ts';

/**
 * Returns a service's state for display. A service with zero wanted and zero running replicas is shown as stopped or
 * scaled to 0, whereas the API calls it healthy.
 */
export function stateWord({ state, spec, replicas }: ServiceView): string {
  if (state === 'healthy' && spec.replicas > 0 && spec.stopped !== undefined) return 'partly stopped';
  if (spec.replicas > 0 || replicas.length > 0) return state;
  return spec.containers === undefined ? 'scaled to 0' : 'stopped';
}

export function byState(services: readonly ServiceView[], stopped: readonly string[], node?: string): Subset[] {
  const isHere = (replica: { node: string }): boolean => node === undefined || replica.node === node;
  const all = services.filter(({ replicas }) => node === undefined || replicas.some(isHere));
  const running = all.filter(({ replicas }) => replicas.some((one) => isHere(one) && one.state === 'healthy'));
  const healthy = all.filter((service) => stateWord(service) === 'healthy');
  const named = (service: ServiceView): string => `${service.name} (${stateWord(service)})`;
  const except = (some: typeof all): string[] => [...all.filter((one) => !some.includes(one)).map(named), ...stopped];
  return [
    [/^(running|runs?|up|online|not (down|offline))$/, 'Running', running.map(named)],
    [/^(not? (running|run|up|online)|down|offline)$/, 'Not running', except(running)],
    [/^(healthy|ok|okay|working)$/, 'Healthy', healthy.map(named)],
    [/^(not? (healthy|ok|okay|working)|unhealthy|broken|failing|problems?|wrong)$/, 'Not healthy', except(healthy)],
  ];
}

/**
 * Returns the names of the stopped services, from their histories. A stopped service is not in `services.list`, and
 * runs on no node.
 */
export async function stoppedServices(api: ApiCaller): Promise<readonly string[]> {
  const latest = new Map((await api.call('services.history', {})).map(({ name, action }) => [name, action]));
  return [...latest].filter(([, action]) => action === 'stopped').map(([name]) => name);
}

export function replicasWanted({ spec, replicas }: Pick<ServiceView, 'spec' | 'replicas'>): number {
  return spec.mode === 'global' && spec.replicas > 0 ? Math.max(1, replicas.length) : spec.replicas;
}

/** Whether a service or a replica has started, and nothing of it has failed. */
export const isSettled = ({ state }: { readonly state: string }): boolean => state === 'healthy' || state === 'exited';

/** Whether all of the replica's containers that have their devices are healthy. */
export const hasPassedChecks = ({ state, runsInPart }: ServiceView['replicas'][number]): boolean =>
  isSettled({ state }) || runsInPart === true;

/**
 * Whether a service's rollout is complete. A global service does not wait for its offline nodes, which catch up later.
 * No service waits for a missing hardware device.
 */
export function isRolledOut({ state, spec, version, replicas, unplaced, stalled, pendingOn }: ServiceView): boolean {
  if (pendingOn !== undefined) return false;
  if (spec.replicas === 0 || (unplaced ?? stalled) != null) return state === 'healthy';
  const isDone = (each: ServiceView['replicas'][number]): boolean =>
    hasPassedChecks(each) && each.version === version && each.isMonitored !== true;
  if (spec.mode !== 'global')
    return state === 'healthy' || (replicas.length === spec.replicas && replicas.every(isDone));
  const reachable = replicas.filter(
    (each) => each.state !== 'unreachable' && (each.isPinned !== true || each.version === version),
  );
  return reachable.length > 0 && reachable.every(isDone);
}

export function versionWord({ version }: ServiceView, replica: ServiceView['replicas'][number] | undefined): string {
  const running = replica?.runningVersion ?? replica?.version ?? version;
  if (replica?.isPinned === true) return `${running.slice(0, 7)} (pinned)`;
  if (replica?.state === 'unreachable' && replica.isMonitored === true) return `${running.slice(0, 7)} (unconfirmed)`;
  return running.slice(0, 7) + (running === version ? '' : ' (old)');
}

/**
 * Describes the containers that wait for a device, for example "the device /dev/ttyUSB0 is missing, so container lidar
 * does not run".
 */
export function describeWithheld(withheld: NonNullable<ReplicaStatus['withheld']>): string {
  const reasons = Array.from(
    Map.groupBy(withheld, ({ device }) => device),
    ([device, waiting]) => {
      const names = waiting.map(({ container }) => container).join(', ');
      const effect = waiting.length === 1 ? `container ${names} does not run` : `the containers ${names} do not run`;
      return `the device ${device} is missing, so ${effect}`;
    },
  );
  return reasons.join('; ');
}
