/** What `services.list` and `services.history` return. They read the local copy of the store, so they need no quorum. */
import { describePrincipal } from '#agent/platform/contract/principal.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { Changes } from './changes.ts';
import type { HistoryEntry, ReplicaStatus, ServiceView } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { leftBehind } from '../replicas/left-data.ts';
import type { Reports } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { describeExited, exitedContainers } from './exited.ts';
import { stallOf } from './problems.ts';
import type { Definition } from '../records/records.ts';
import { versionOf, isGlobal } from '../public/versions.ts';
import { nodesAwaitingReplica, whyIncomplete } from '../cluster/global-services.ts';
import { describeWithheld, isSettled, replicasWanted } from '../public/state-words.ts';
import { isAway } from '#agent/platform/peers/absence.ts';

export function listServices(
  parts: Parts,
  name: string | undefined,
  reports: Reports = parts.nodes.reports(0, name),
): Promise<ServiceView[]> {
  const entries = name === undefined ? parts.records.all() : [parts.records.find(name)];
  return Promise.all(entries.map((entry) => viewOf(parts, entry, reports)));
}

export function listHistory({ records, nodes }: Parts, changes: Changes, only: string | undefined): HistoryEntry[] {
  if (only !== undefined && changes.historyOf(only).length === 0) records.find(only);
  const names = only === undefined ? records.histories.local.list('').entries.map(({ key }) => key) : [only];
  return names.flatMap((name) => {
    return changes.historyOf(name).map(({ at, action, spec, author }): HistoryEntry => {
      const version = spec && versionOf(spec);
      const outcome = records.outcomeOf(name, version ?? '');
      return {
        name,
        at: at || null,
        action,
        author: author === undefined ? null : describePrincipal(author),
        spec: spec && nodes.withNames(spec),
        version,
        outcome,
      };
    });
  });
}

async function viewOf(parts: Parts, entry: Entry<Definition>, reports: Reports): Promise<ServiceView> {
  const { platform, records, nodes } = parts;
  const { key: name, revision } = entry;
  const { spec, author } = entry.value;
  const version = versionOf(spec);
  const stalled = stallOf(parts, entry)?.why ?? null;
  const { pinned, stoppedOn = [] } = records.placementOf(name);
  // Both lines read the placement in the same tick, so a replica that is assigned meanwhile is in one of the two lists.
  const placed = records.placementOf(name).replicas;
  const pendingOn = await nodesAwaitingReplica(parts, name, spec, reports);
  const replicas = await Promise.all(
    placed.map(async (replica) => {
      const report = await reports(replica.node);
      const unreported: Omit<ReplicaStatus, 'version'> = {
        state: report === undefined ? 'unreachable' : 'starting',
        restarts: 0,
        detail: null,
      };
      const { name: _name, ...status } = report?.replicas.find(
        (each) => each.name === name && each.version === replica.version,
      ) ?? { name, ...unreported };
      const running = status.runningVersion ?? replica.version;
      const other = running === version ? undefined : records.placementOf(name).versions[running]?.containers;
      return {
        node: nodes.nameOf(replica.node),
        aid: replica.node,
        version: replica.version,
        ...status,
        ...asExited(exitedContainers(records, name, { version: replica.version, ...status })),
        ...asFailingInPart(status),
        ...asFollowingStops(spec, status),
        ...(replica.isMonitored === true && { isMonitored: true }),
        ...(pinned?.[replica.node] !== undefined && { isPinned: true }),
        ...(isAway(platform, replica.node) && { isAway: true }),
        ...(replica.undone?.attempt !== undefined && { failedVersion: replica.undone.version }),
        ...(other && { images: Object.fromEntries(Object.entries(other).map(([key, { image }]) => [key, image])) }),
      };
    }),
  );
  const usable = replicas.filter(({ aid, version: running }) => {
    const node = nodes.find(aid);
    // The scheduler leaves a replica on a suspect node.
    return (
      node !== undefined &&
      (nodes.isOnline(aid) || node.liveness === 'suspect') &&
      (running === version || nodes.obstacles(node, name, spec).length === 0)
    );
  });
  const others = platform.members.list().filter(({ aid }) => !usable.some((replica) => replica.aid === aid));
  let unplaced = null;
  if (isGlobal(spec)) unplaced = await whyIncomplete(parts, name, spec, reports);
  else if (usable.length < spec.replicas) unplaced = await nodes.whyNone(others, name, spec, reports);
  const previous = records.rollbackOf(entry);
  const delegation = parts.permissions.delegations.activeOf(name);
  const view = {
    name,
    spec: nodes.withNames(spec),
    previous: previous && nodes.withNames(previous),
    revision,
    version,
    links: parts.publisher.linksOf(name, spec, replicas[0]?.page),
    ...(entry.value.movingIn && { isMovingIn: true }),
    replicas: replicas.sort((a, b) => a.node.localeCompare(b.node)),
    ...(stoppedOn.length > 0 && { stoppedOn: stoppedOn.flatMap((node) => nodes.find(node)?.name ?? []) }),
    ...(pendingOn.length > 0 && { pendingOn: [...pendingOn] }),
    unplaced,
    stalled,
    author: author === undefined ? null : describePrincipal(author),
    ...(delegation && { updatedBy: nodes.nameOf(delegation.node) }),
    isProtected: parts.permissions.isProtected(name),
    leftBehind: leftBehind(parts, name).map(({ node, path }) => ({ node: nodes.nameOf(node), path })),
  };
  return { ...view, state: stateOf(view) };
}

function asExited(containers: readonly string[]): Partial<ServiceView['replicas'][number]> {
  return containers.length === 0 ? {} : { state: 'exited', detail: describeExited(containers) };
}

/**
 * Returns the fields that show a replica with withheld containers as failing. Its node reports it as healthy, so that
 * the scheduler updates and keeps it, but the owner must not be shown that.
 */
function asFailingInPart({
  state,
  withheld,
}: Pick<ReplicaStatus, 'state' | 'withheld'>): Partial<ServiceView['replicas'][number]> {
  if (state !== 'healthy' || withheld === undefined) return {};
  return { state: 'failing', detail: describeWithheld(withheld), runsInPart: true };
}

/** Returns the fields that show a replica as starting until it has stopped or started the containers that the owner named. */
function asFollowingStops(
  { stopped: wanted = [] }: ServiceSpec,
  { state, stopped = [], runningVersion }: Omit<ReplicaStatus, 'version'>,
): Partial<ReplicaStatus> {
  const stopping = wanted.filter((name) => !stopped.includes(name));
  const starting = stopped.filter((name) => !wanted.includes(name));
  if (state === 'unreachable' || runningVersion !== undefined) return {};
  if (stopping.length > 0) return { state: 'starting', detail: `waiting for ${stopping.join(', ')} to stop` };
  return starting.length > 0 ? { state: 'starting', detail: `waiting for ${starting.join(', ')} to start` } : {};
}

function stateOf({
  spec,
  version,
  replicas: all,
  unplaced,
  stalled,
  pendingOn,
}: Omit<ServiceView, 'state'>): ServiceView['state'] {
  const present = all.filter((each) => each.isAway !== true);
  const replicas = isGlobal(spec) && present.length > 0 ? present : all;
  if (
    unplaced !== null ||
    stalled !== null ||
    replicas.some(({ state }) => state === 'failing' || state === 'unreachable')
  )
    return 'degraded';
  const wanted = replicasWanted({ spec, replicas });
  if (
    replicas.length > wanted ||
    replicas.some((each) => (each.version !== version && each.isPinned !== true) || each.isMonitored === true)
  )
    return 'updating';
  if (pendingOn !== undefined) return 'starting';
  if (replicas.filter(isSettled).length !== wanted) return 'starting';
  return replicas.some(({ state }) => state === 'exited') ? 'exited' : 'healthy';
}
