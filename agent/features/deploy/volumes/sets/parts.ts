/** What the components of the running feature share. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Spare } from '#agent/platform/health/health.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import type { SyncGates } from '#agent/platform/workloads/sync-gate/calls.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Device, NodeView } from '#mesh/node/state/views.ts';
import type { ReadingCheck, TieCheck, VolumePlan } from '../public/interfaces.ts';
import type { Report } from '../public/schemas.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { Departures } from '../lease/departures.ts';
import type { NodeLeases } from '../lease/node-leases.ts';
import type { Pool } from '../storage/pool.ts';
import type { VolumeSet } from '../public/records.ts';
import { REPLICATION_SKILL } from '../public/support.ts';
import type { PromiseServer } from '../lease/promise-server.ts';

export type CopyAge = Extract<Spare, { kind: 'copy' }>;

/** What the work on a volume set needs from its live folders. `id` is that of the set. */
export interface FolderControl {
  /**
   * Runs `work` while nobody can open the folders of these volumes, by default of all. Throws if a program writes
   * there, unless `mayInterrupt` is true.
   */
  whileClosed<Result>(
    id: string,
    mayInterrupt: boolean,
    work: () => Promise<Result>,
    volumes?: readonly string[],
  ): Promise<Result>;
  /** Begins to watch the folders for writes. Call this before the snapshot of a trial. */
  watch(id: string): Promise<void>;
}

export interface Parts {
  readonly platform: Platform;
  readonly sets: FeatureStore<VolumeSet>;
  readonly pool: Pool;
  readonly promises: PromiseServer;
  readonly leases: NodeLeases;
  readonly gates: SyncGates;
  readonly departures: Departures;
  /** This node's devices, read at the time of the call. */
  readonly attachedDevices: () => readonly Device[];
  /** The age that was last given for the copy that could replace each service's volumes (`spare.ts`). */
  readonly copyAges: Map<string, CopyAge>;
  /** The plan for each service's volumes. Empty until the services feature has started. */
  plans: ReadonlyMap<string, VolumePlan>;
  /** Set together with the first plans. */
  checkTie?: TieCheck;
  /** Set together with the first plans. Until then, no app is open to managers. */
  isOpenToManagers?: (app: string) => boolean;
  /** Set together with the first plans. Until then, only an admin reads the volumes of a service. */
  checkReading?: ReadingCheck;
  /** Undefined on a node that cannot have live folders. */
  folders?: FolderControl | undefined;
}

/** See `FolderControl.whileClosed`. */
export function whileFoldersClosed<Result>(
  { parts, id }: { readonly parts: Parts; readonly id: string },
  mayInterrupt: boolean,
  work: () => Promise<Result>,
  volumes?: readonly string[],
): Promise<Result> {
  return parts.folders?.whileClosed(id, mayInterrupt, work, volumes) ?? work();
}

/** Returns the plan for these volumes, or undefined unless a service uses them. */
export function servicePlanOf({ plans }: Parts, service: string): VolumePlan | undefined {
  const plan = plans.get(service);
  return plan?.use === 'removed' ? undefined : plan;
}

/** Whether no version of a service may use the volumes any more. */
export function isLeftOver(plan: VolumePlan | undefined): boolean {
  return plan?.use === 'removed' && plan.isUsedByEarlierVersion !== true;
}

export function memberOf({ platform }: Parts, node: string): NodeView | undefined {
  return platform.members.list().find(({ aid, liveness }) => aid === node && liveness !== 'left');
}

export const nameOf = (parts: Parts, node: string): string =>
  (memberOf(parts, node) ?? parts.platform.node.credentials.findRemoved(node))?.name ?? node.slice(0, 15);

export const isOnline = ({ platform }: Parts, node: string): boolean =>
  platform.members.online().some(({ aid }) => aid === node);

export const canReplicate = (parts: Parts, node: string): boolean =>
  memberOf(parts, node)?.capabilities?.skills.includes(REPLICATION_SKILL) === true;

export const isDiskHung = ({ pool }: Parts): boolean => pool.stalledMs >= LIMITS.diskStallMs;

/** Fetches a node's report about a service's volumes. Undefined if the node does not respond. */
export async function reportOf(parts: Parts, node: string, service: string): Promise<Report | undefined> {
  if (!isOnline(parts, node)) return undefined;
  return parts.platform.rpc
    .call(node, 'volumes.report', { service }, { timeoutMs: LIMITS.responseMsMax })
    .catch((error: unknown) => {
      if (isFault(error)) return undefined;
      throw error;
    });
}

/**
 * Whether a node has left, stopped or failed. A member that is only suspected, or not heard from yet, is not absent.
 */
export function isAbsent(parts: Parts, node: string): boolean {
  const member = memberOf(parts, node);
  return member === undefined || member.liveness === 'stopped' || parts.platform.members.hasFailed(node);
}

/**
 * Returns each node's snapshots of a service, the holder first. Other nodes than the standbys are included, because a
 * former holder keeps its unreplicated changes.
 */
export function snapshotsByNode(
  parts: Parts,
  service: string,
  { holder, standbys }: VolumeSet,
): Promise<readonly { readonly node: string; readonly ids: readonly string[] }[]> {
  const others = parts.platform.members.online().flatMap(({ aid }) => (canReplicate(parts, aid) ? [aid] : []));
  const nodes = [...new Set([holder, ...standbys, ...others])];
  return Promise.all(
    nodes.map(async (node) => ({ node, ids: (await reportOf(parts, node, service))?.snapshots ?? [] })),
  );
}
