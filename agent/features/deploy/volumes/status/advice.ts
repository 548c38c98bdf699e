/**
 * Advice for volumes that their holder cannot serve. It prefers the holder's own data, then the newest copy, then a
 * backup.
 */
import { removalOf, useCopyOn } from '../public/remedies.ts';
import { DATA_DISK_SKILL } from '#agent/platform/state/data-disk.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import { isProtected } from '#agent/platform/definitions/protected-services.ts';
import { type Advice, advise } from '#core/errors/advice.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { isOnline, memberOf, nameOf, type Parts } from '../sets/parts.ts';
import { canFollowDevices, hasVotersForFailover } from '../sets/placement.ts';
import type { VolumeSet } from '../public/records.ts';
import { namesakeOf, substituteOf } from '../sets/node-set-holders.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

export const roleFor = ({ platform }: Parts, services: readonly string[]): Remedy['role'] =>
  services.some((service) => isProtected(platform, service)) ? 'admin-key' : 'admin';

function hasQuorum({ platform: { node, members } }: Parts, without?: string): boolean {
  const nodes = members.list().filter(({ aid }) => aid !== without);
  return (quorumMargin({ mesh: node.ownStatus().mesh, nodes }) ?? 0) >= 0;
}

export function dismissal(parts: Parts, services: readonly string[]): Remedy {
  const [volume = '', ...more] = services;
  return remedy('dismisses', `volume dismiss ${services.join(' ')}`, ['volumes.dismiss', { volume, more }], {
    role: roleFor(parts, services),
  });
}

export function move(parts: Parts, service: string, to: string): Remedy {
  return remedy('repairs', `volume move ${service} --to ${to}`, ['volumes.move', { volume: service, to }], {
    role: roleFor(parts, [service]),
  });
}

export function preparation({ platform }: Parts, name: string): Remedy {
  const node = platform.members.find(name).aid;
  const input = { node, name, packages: true, secrets: [] };
  const operation = { name: 'services.prepare-node', input, nodes: [node] };
  return remedy('repairs', `node prepare ${name}`, ['approvals.request', operation], { role: 'admin-key' });
}

/**
 * Returns the remedy `node take-over`. Without a quorum the command also repairs the quorum, so it must then run on the
 * surviving node itself.
 */
export function takeOver(parts: Parts, lost: string, survivor: string): Remedy {
  const node = nameOf(parts, lost);
  const words = `node take-over ${node}`;
  return hasQuorum(parts, lost)
    ? remedy('discards', words, ['volumes.take-over-from', { node }], { role: 'admin-key', assumesOff: [node] })
    : remedy('discards', words, null, { role: 'local', node: survivor, assumesOff: [node] });
}

/**
 * Returns the names of the nodes that have not adopted this node's quorum repair. Such a node cannot take over any
 * volume.
 */
export function beforeRepair({ platform }: Parts): readonly string[] {
  const repairs = platform.node.ownStatus().mesh?.repairs ?? [];
  return repairs.flatMap(({ kind, nodes }) => (kind === 'unfollowed' ? nodes : []));
}

/**
 * Returns advice, as a clause, for continuing without the holder's data. `newest` names the standby with the newest
 * usable copy.
 */
export function rescue(
  parts: Parts,
  service: string,
  record: VolumeSet,
  newest: string | undefined,
): Advice | undefined {
  const { holder, standbys, isPinned } = record;
  const offline = [holder, ...standbys].filter((node) => memberOf(parts, node) !== undefined && !isOnline(parts, node));
  const assumesOff = offline.map((node) => nameOf(parts, node));
  if (newest !== undefined && beforeRepair(parts).includes(newest))
    return { next: `let ${newest} adopt the quorum repair, after which its copy can be used` };
  const lacksVoters = offline.includes(holder) && !hasVotersForFailover(parts, { holder, standbys: [] });
  const followsDevices = canFollowDevices(parts, service, record);
  const needsOverride = (isPinned && !followsDevices) || lacksVoters;
  if (newest !== undefined && memberOf(parts, holder) !== undefined && needsOverride) {
    const name = nameOf(parts, holder);
    const step = { ...takeOver(parts, holder, newest), assumesOff: [...new Set([name, ...assumesOff])] };
    return advise`switch ${offline.includes(holder) ? 'it' : name} off and run ${step}`;
  }
  if (newest === undefined) {
    // Only the remote device itself may run its app, so a restore needs it online.
    if (offline.includes(holder) && isRemote(memberOf(parts, holder))) return undefined;
    const restore = parts.platform.restoreAdvice(service, 'lost');
    if (restore === undefined) return undefined;
    if (!hasQuorum(parts)) return { next: 'repair the quorum, after which its backup can be restored' };
    return { ...restore, remedies: restore.remedies?.map((each) => ({ ...each, assumesOff })) };
  }
  if (!hasQuorum(parts)) return { next: `repair the quorum, after which the copy on ${newest} can be used` };
  const useCopy = useCopyOn(service, newest, {
    role: roleFor(parts, [service]),
    assumesOff: followsDevices ? [] : assumesOff,
  });
  return advise`use the newest copy with ${useCopy}`;
}

/**
 * Returns advice for the volumes that a global service had on a removed node. Only a node of the same name can continue
 * them.
 */
export function adviceForLostNodeSet(parts: Parts, set: string): Advice {
  const removal = removalOf(set);
  if (namesakeOf(parts, set) === undefined)
    return advise`A new node of that name can continue from a backup. To do without that data, run ${removal}.`;
  const restore = parts.platform.restoreAdvice(set, 'lost');
  if (restore === undefined) return advise`No backup has them. To go on without that data, run ${removal}.`;
  return substituteOf(parts, set) === undefined
    ? advise`To go on, ${restore}. To do without that data, run ${removal}.`
    : advise`If that data is still missing, ${restore}. Then run ${removal}.`;
}

/**
 * Returns advice to recover a reinstalled holder's old data disk, which may still have the changes that a failover
 * lost. Returns '' if that does not apply.
 */
export function oldCopy({ platform, sets }: Parts, service: string, on: string): Advice | string {
  const holder = platform.members.get(sets.local.get(service)?.value.holder ?? '');
  const hasDisk = holder?.capabilities?.skills.some((skill) => skill.startsWith(DATA_DISK_SKILL)) === true;
  if (holder?.name !== on || !hasDisk) return '';
  const words = `volume recover ${service} --on ${on}`;
  const recover = remedy('discards', words, ['volumes.recover', { service, on }], { role: 'admin-key' });
  return advise` The data disk of ${on} may still have them. To use that copy, and set later changes aside, run ${recover}.`;
}
