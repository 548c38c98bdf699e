/** Whether a service's volumes can fail over now. */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Instant } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { canFailOver } from '../lease/choices.ts';
import { canReplicate, isAbsent, nameOf, type Parts, reportOf } from './parts.ts';
import type { VolumeSet } from '../public/records.ts';
import type { Snapshot } from '../public/snapshot-id.ts';
import { compareSnapshots, newestOf } from '../model/snapshots.ts';

export function hasVotersForFailover(
  parts: Parts,
  { holder, standbys }: Pick<VolumeSet, 'holder' | 'standbys'>,
  isReachable = ({ aid }: NodeView): boolean => !isAbsent(parts, aid),
): boolean {
  const { members, node } = parts.platform;
  const voters = members.list().filter((member) => member.voter && isReachable(member));
  return canFailOver(
    [holder, ...standbys],
    voters.map(({ aid }) => aid),
    node.ownStatus().mesh?.quorum ?? 1,
  );
}

/** Whether a reachable node other than the holder could run the service, and has the devices that the record names. */
export function haveDevicesMoved(parts: Parts, service: string, record: VolumeSet): boolean {
  const { candidates = [], awaitingDevice = [], devices = [] } = parts.plans.get(service) ?? {};
  const isElsewhere = candidates.some((node) => node !== record.holder && !awaitingDevice.includes(node));
  // A definition that names another device is no evidence about the device that the holder has.
  return isElsewhere && (record.devices ?? []).every((name) => devices.includes(name));
}

export interface UsableCopy {
  readonly node: string;
  readonly newest: Snapshot;
  readonly ageMs: number | null;
  /** When the standby was asked for `ageMs`. */
  readonly askedAt: Instant;
  readonly windowMs: number | undefined;
}

/** The intact copies on reachable standbys that can run the service, the newest first. */
export async function usableCopies(parts: Parts, service: string, record: VolumeSet): Promise<readonly UsableCopy[]> {
  const candidates = parts.plans.get(service)?.candidates ?? record.standbys;
  const askedAt = systemClock.now();
  const copyOn = async (node: string): Promise<UsableCopy[]> => {
    const { snapshots = [], damage, isDiskFull, ageMs = null, windowMs } = (await reportOf(parts, node, service)) ?? {};
    const newest = newestOf(snapshots);
    return newest === undefined || damage !== undefined || isDiskFull === true
      ? []
      : [{ node, newest, ageMs, askedAt, windowMs }];
  };
  const standbys = record.standbys.filter((node) => candidates.includes(node) && canReplicate(parts, node));
  const copies = (await Promise.all(standbys.map(copyOn))).flat();
  return copies.sort((a, b) => compareSnapshots(b.newest, a.newest));
}

export const takeOverCommand = (parts: Parts, node: string): string =>
  `\`robonet node take-over ${nameOf(parts, node)}\``;
