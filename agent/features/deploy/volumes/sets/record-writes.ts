/**
 * Writes a service's volume record. A member without the right to start work cannot write it, and sends the change to
 * the leader, which checks it.
 */
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { isFault } from '#core/errors/fault.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { isRemote, mayRunOwn } from '#agent/platform/peers/remote.ts';
import { ownAppsOf } from '#agent/platform/definitions/node-apps.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isNodeSet, nodeSetName, serviceOfSet } from '../public/node-sets.ts';
import { refused } from '../public/errors.ts';
import { isBoundToDevices, withUnawareHolder } from '../lease/device-lease.ts';
import { takenOver, type Versioned, withLoss } from '../lease/lease.ts';
import { hasRebootSnapshot } from '../lease/lease-steps.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { memberOf, nameOf, type Parts, reportOf, servicePlanOf } from './parts.ts';
import { isEmpty, type VolumeSet } from '../public/records.ts';
import { lossesOf } from '../model/describe.ts';
import { withCorrection, withDivergence } from '../lease/split-brain.ts';

export function emptySet(holder: string): VolumeSet {
  return {
    id: randomBytes(6).toString('hex'),
    epoch: 1,
    holder,
    base: null,
    standbys: [],
    waitMs: 0,
    isPinned: true,
    isPaused: false,
    isDegraded: false,
    volumes: {},
    loss: null,
  };
}

/**
 * Replaces the record that has this revision, or creates a record for revision 0. Returns the new revision, or null if
 * the stored revision differs.
 */
export async function swapRecord(parts: Parts, service: string, replacement: Versioned): Promise<number | null> {
  const { members, rpc } = parts.platform;
  return swapHere(parts, service, replacement).catch((error: unknown) => {
    const leader = members.online().find((node) => node.leader && !node.self);
    if (!isFault(error, STORE_ERRORS.forbidden) || leader === undefined) throw error;
    return rpc.call(leader.aid, 'volumes.swap', { service, ...replacement }, { timeoutMs: LIMITS.leaseMs });
  });
}

export async function swapFor(
  parts: Parts,
  from: string,
  service: string,
  replacement: Versioned,
): Promise<number | null> {
  const stored = await parts.sets.get(service);
  if ((stored?.revision ?? 0) !== replacement.revision) return null;
  const before = stored?.value;
  const name = nameOf(parts, from);
  const change = changeBy(from, before, replacement.value);
  const member = memberOf(parts, from);
  const isDevice = member !== undefined && isRemote(member);
  const mayHold =
    (member === undefined || mayRunOwn(member)) &&
    (!isDevice || (await mayDeviceWrite(parts, member, service, before, replacement.value))) &&
    (change === 'update' || servicePlanOf(parts, service)?.allowed.includes(from) !== false);
  if (change === undefined || !mayHold) throw refused(`${name} may not make this change to the volumes of ${service}`);
  if (change === 'takeover' && before !== undefined) {
    const followsDevices = isBoundToDevices(before) && replacement.value.unawareHolders?.at(-1) === before.holder;
    const isWorking =
      before.isPinned && !followsDevices
        ? memberOf(parts, before.holder) !== undefined
        : (await reportOf(parts, before.holder, service))?.failure === null;
    if (isWorking)
      throw refused(
        `${name} may not take over the volumes of ${service}, because ${nameOf(parts, before.holder)} still holds them`,
      );
  }
  return swapHere(parts, service, replacement);
}

/**
 * Whether a remote device may make this change. It may take nothing over, copy only to nodes that the app may move to,
 * and create only the volumes of its own apps.
 */
async function mayDeviceWrite(
  parts: Parts,
  device: NodeView,
  set: string,
  before: VolumeSet | undefined,
  after: VolumeSet,
): Promise<boolean> {
  // A hand-over lists the former holder as a standby, until the new holder drops it.
  const allowed = [device.aid, ...(before?.standbys ?? []), ...(servicePlanOf(parts, set)?.allowed ?? [])];
  if (!after.standbys.every((node) => allowed.includes(node))) return false;
  if (before?.holder === device.aid) return true;
  if (before !== undefined && !isEmpty(before)) return false;
  const service = serviceOfSet(set);
  const usual = nodeSetName(service, device.name);
  const isOwnSet = !isNodeSet(set) || [usual, `${usual}-${device.fingerprint}`].includes(set);
  return isOwnSet && (await ownAppsOf(parts.platform, device)).some(({ name }) => name === service);
}

/** Classifies a node's change of a record. Returns undefined for a change that the node may never make. */
export function changeBy(
  node: string,
  before: VolumeSet | undefined,
  after: VolumeSet,
): 'creation' | 'loss' | 'takeover' | 'update' | undefined {
  // The first of these names selects the set's folder.
  if (!isDeepStrictEqual(after.formerNames, before?.formerNames)) return undefined;
  if (before?.holder === node) {
    const keepsVolumes =
      after.id === before.id && Object.keys(before.volumes).every((name) => Object.hasOwn(after.volumes, name));
    return keepsVolumes && after.epoch >= before.epoch && [node, ...before.standbys].includes(after.holder)
      ? 'update'
      : undefined;
  }
  if (before === undefined || isEmpty(before)) return after.holder === node && isEmpty(after) ? 'creation' : undefined;
  if (!before.standbys.includes(node)) return undefined;
  if (isOwnLoss(node, before, after)) return 'loss';
  const plain = takenOver(before, node, after.base);
  const taken = isDeepStrictEqual(after.unawareHolders, before.unawareHolders)
    ? plain
    : withUnawareHolder(plain, before);
  const newest = after.base === null ? undefined : parseSnapshot(after.base);
  const isLossless = before.trial?.snapshot === after.base || hasRebootSnapshot({ newest }, before);
  if (isLossless && isDeepStrictEqual(after, taken)) return 'takeover';
  return after.loss !== null && isDeepStrictEqual(after, withLoss(taken, after.loss)) ? 'takeover' : undefined;
}

/** Whether the node reports, shortens or withdraws a loss of its own changes, and changes nothing else. */
function isOwnLoss(node: string, before: VolumeSet, after: VolumeSet): boolean {
  if (after.loss?.node === node && isDeepStrictEqual(after, withDivergence(before, after.loss))) return true;
  return lossesOf(before).some((stated) => {
    const maxMs = lossesOf(after).find(({ since }) => since === stated.since)?.maxMs ?? 0;
    return stated.node === node && isDeepStrictEqual(after, withCorrection(before, stated, maxMs));
  });
}

async function swapHere({ sets }: Parts, key: string, { revision, value }: Versioned): Promise<number | null> {
  const result = await sets.transact({
    checks: [{ kind: 'revision', key, equals: revision }],
    writes: [{ kind: 'put', key, value }],
  });
  return result.succeeded ? result.revision : null;
}
