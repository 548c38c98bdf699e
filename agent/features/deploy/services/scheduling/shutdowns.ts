/** Tells the leader whether a node that stops is rebooting or powering off. A holder of volumes acts on that by itself. */
import * as z from 'zod';
import { VOLUME_LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { type FeatureStore, ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Parts } from '../cluster/parts.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { waitsForReboot } from '../placement/home.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';

/** A node's last shutdown, under the key `NODE/shutdown`. It counts only until the node's next incarnation. */
const shutdown = z.object({ isReboot: z.boolean(), incarnation: z.int().nullable() });

const shutdownsIn = ({ store }: Platform): FeatureStore<z.infer<typeof shutdown>> => store.at('nodes/', shutdown);

/** Whether clients reach the service at an address, so that its replica should not wait for a node that is off. */
const hasAddress = ({ records }: Parts, name: string, spec: ServiceSpec): boolean =>
  !isGlobal(spec) && (records.placementOf(name).home !== undefined || spec.publish?.address !== undefined);

/** Call this when the agent stops. Without a quorum it records nothing, and no replica can move either. */
export async function recordShutdown(parts: Parts): Promise<void> {
  const { platform, nodes } = parts;
  const { aid, incarnation } = platform.members.self();
  const { services } = platform.workloads;
  const isNeeded = nodes.assignedTo(aid).some(({ name, spec }) => !hasVolumes(spec) && hasAddress(parts, name, spec));
  if (!isNeeded || !(await services.isSystemStopping())) return;
  const value = { isReboot: await services.isSystemRebooting(), incarnation };
  const written = shutdownsIn(platform).put(`${aid}/shutdown`, value).catch(ignoreLostQuorum);
  await Promise.race([written, systemClock.sleep(LIMITS.responseMsMax, { ref: false })]);
}

/**
 * Whether this node is shutting down although an app may soon return to it. A shutdown can take minutes, and the app
 * would then wait for a node that is off.
 */
export async function isShuttingDownAsHome({ platform, records }: Parts): Promise<boolean> {
  const { aid } = platform.members.self();
  const isExpected = records.placements.local
    .list('')
    .entries.some(
      ({ value: { home } }) => home?.node === aid && ['offline', 'settling', 'ready'].includes(home.absence ?? ''),
    );
  return isExpected && platform.workloads.services.isSystemStopping().catch(() => false);
}

/** Returns how long a replica stays assigned to a node whose agent has stopped in order. */
export function stoppedGraceOf(parts: Parts, node: NodeView, name: string, spec: ServiceSpec): number {
  const { platform, records } = parts;
  if (!hasAddress(parts, name, spec)) return LIMITS.stoppedGraceMs;
  const last = shutdownsIn(platform).local.get(`${node.aid}/shutdown`)?.value;
  // Without a record, only the agent may have stopped, and the replica then still runs.
  const present = last?.incarnation === node.incarnation ? last : undefined;
  const waits = waitsForReboot(spec, records.placementOf(name).home, node.aid);
  if (waits && present?.isReboot !== false) return VOLUME_LIMITS.rebootWaitMs;
  return present === undefined || records.hasFolder(node.aid, name) ? LIMITS.stoppedGraceMs : 0;
}
