/** Whether a service's volumes can fail over now. */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { assert } from '#core/errors/assert.ts';
import type { Instant } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isBoundToDevices } from '../lease/device-lease.ts';
import { canFailOver } from '../lease/choices.ts';
import { canReplicate, isAbsent, nameOf, type Parts, reportOf } from './parts.ts';
import type { VolumeSet } from '../public/records.ts';
import type { Snapshot } from '../public/snapshot-id.ts';
import { compareSnapshots, newestOf } from '../model/snapshots.ts';

export function hasVotersForFailover(
  parts: Parts,
  { holder, standbys }: Pick<VolumeSet, 'holder' | 'standbys'>,
  isReachable = ({ aid }: NodeView): boolean => !isAbsent(parts, aid) && !parts.departures.isLeaving(aid),
): boolean {
  const { members, node } = parts.platform;
  const voters = members.list().filter((member) => member.voter && isReachable(member));
  return canFailOver(
    [holder, ...standbys],
    voters.map(({ aid }) => aid),
    node.ownStatus().mesh?.quorum ?? 1,
  );
}

/** Returns a reachable node other than the holder that could run the service, and has devices with the names of its. */
export function nodeWithDevices(parts: Parts, service: string, record: VolumeSet): string | undefined {
  const { candidates = [], awaitingDevice = [], devices = [] } = parts.plans.get(service) ?? {};
  // A definition that names another device is no evidence about the device that the holder has.
  if (devices.length === 0 || record.devices?.some((name) => !devices.includes(name)) === true) return undefined;
  return candidates.find((node) => node !== record.holder && !awaitingDevice.includes(node));
}

/**
 * Whether a takeover is safe while the holder may be running, if the owner confirms that the devices were moved. The
 * holder's lease has then ended with them.
 */
export function canFollowDevices(parts: Parts, service: string, record: VolumeSet): boolean {
  return isBoundToDevices(record) && nodeWithDevices(parts, service, record) !== undefined;
}

export interface UsableCopy {
  readonly node: string;
  readonly newest: Snapshot;
  readonly ageMs: number | null;
  /** When the standby was asked for `ageMs`. */
  readonly askedAt: Instant;
  readonly windowMs: number | undefined;
}

/**
 * The intact copies on reachable standbys that can run the service, the newest first. A standby of a tied service may
 * still lack its host paths; see `whyNotUntied`.
 */
export async function usableCopies(parts: Parts, service: string, record: VolumeSet): Promise<readonly UsableCopy[]> {
  const { candidates: able = record.standbys, isTied = false } = parts.plans.get(service) ?? {};
  const candidates = isTied ? [...new Set([...able, ...record.standbys])] : able;
  const askedAt = systemClock.now();
  const copyOn = async (node: string): Promise<UsableCopy[]> => {
    const { snapshots = [], damage, isDiskFull, ageMs = null, windowMs } = (await reportOf(parts, node, service)) ?? {};
    const newest = newestOf(snapshots);
    return newest === undefined || damage !== undefined || isDiskFull === true
      ? []
      : [{ node, newest, ageMs, askedAt, windowMs }];
  };
  // Among equal copies, the order of the candidates puts a node with the service's devices first.
  const standbys = candidates.filter((node) => record.standbys.includes(node) && canReplicate(parts, node));
  const copies = (await Promise.all(standbys.map(copyOn))).flat();
  return copies.sort((a, b) => compareSnapshots(b.newest, a.newest));
}

/** Returns why a tied service cannot continue on this standby. Null if it can, and for a service that is not tied. */
export async function whyNotUntied(parts: Parts, service: string, node: string, by: Principal): Promise<string | null> {
  if (parts.plans.get(service)?.isTied !== true) return null;
  assert(parts.checkTie !== undefined, 'the feature that plans also checks ties');
  return parts.checkTie(service, node, by);
}

export const takeOverCommand = (parts: Parts, node: string): string =>
  `\`robonet node take-over ${nameOf(parts, node)}\``;
