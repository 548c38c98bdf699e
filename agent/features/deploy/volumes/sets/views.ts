/** Finds and describes volumes. It reads the local copy of the store, so it needs no quorum. */
import * as z from 'zod';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import type { Inventory, Report, SnapshotView, Usage, VolumeView } from '../public/schemas.ts';
import { notFound } from '../public/errors.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import {
  canReplicate,
  isAbsent,
  isOnline,
  memberOf,
  nameOf,
  type Parts,
  reportOf,
  snapshotsByNode,
  servicePlanOf,
} from './parts.ts';
import { isEmpty, KEYS, type LostWrites, removal, type VolumeSet, volumesOfKind } from '../public/records.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { compareSnapshots, isAbandoned, newestOf } from '../model/snapshots.ts';
import { hasVotersForFailover, type UsableCopy, usableCopies } from './placement.ts';
import { acceptsLoss, completeStandbysOf } from '../lease/completeness.ts';
import { describeWaitCause, NO_COMPLETE_STANDBY } from '../model/describe-wait.ts';
import { isRecent } from '../lease/choices.ts';
import { snapshotWindowMs } from '../model/pacing.ts';
import { isNodeSet } from '../public/node-sets.ts';
import { mayBeAway } from '#agent/platform/peers/absence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

const TOO_FEW_VOTERS = 'too few voters are online for an automatic failover';
const MANUAL = 'its failover is manual';

export interface Found {
  readonly service: string;
  readonly record: VolumeSet;
  readonly revision: number;
  /** The volumes that the reference names. */
  readonly names: readonly string[];
}

function allOf({ sets }: Parts): readonly Found[] {
  return sets.local
    .list('')
    .entries.filter(({ value }) => !isEmpty(value))
    .map(({ key, value, revision }) => ({ service: key, record: value, revision, names: Object.keys(value.volumes) }));
}

/**
 * Finds volumes by `SERVICE/VOLUME`, by service, or by a volume's name that only one service has. Undefined if nothing
 * matches.
 */
export function lookUp(parts: Parts, reference: string): Found | undefined {
  const all = allOf(parts);
  const whole = all.find(({ service }) => service === reference);
  if (whole !== undefined) return whole;
  const matches = all.flatMap((found) =>
    found.names
      .filter((name) => [name, `${found.service}/${name}`].includes(reference))
      .map((name) => ({ ...found, names: [name] })),
  );
  if (matches.length > 1)
    throw notFound(
      `several services have a volume '${reference}'`,
      `Name one: ${matches.map(({ service }) => `${service}/${reference}`).join(', ')}.`,
    );
  return matches[0];
}

export function find(parts: Parts, reference: string): Found {
  const found = lookUp(parts, reference);
  if (found !== undefined) return found;
  const [service = ''] = reference.split('/');
  const choices = nodeSetsOf(parts, service).map((each) => reference.replace(service, each.service));
  if (choices.length === 0) throw notFound(`there is no volume '${reference}'`);
  throw notFound(`each node has its own volumes of ${service}`, `Name one: ${choices.join(', ')}.`);
}

const nodeSetsOf = (parts: Parts, name: string): readonly Found[] =>
  allOf(parts).filter(({ service }) => service.startsWith(`${name}@`));

/**
 * Finds all volume sets that a reference names. A global service's name means its sets on all nodes, and an undefined
 * reference means all sets.
 */
export function findAll(parts: Parts, reference: string | undefined): readonly Found[] {
  if (reference === undefined) return allOf(parts);
  const sets = nodeSetsOf(parts, reference);
  return sets.length > 0 ? sets : [find(parts, reference)];
}

/** Whether no standby would take over by itself, because none is known to have everything that the app has synced. */
export const lacksCompleteStandby = (record: VolumeSet): boolean =>
  completeStandbysOf(record).length === 0 && !acceptsLoss(record);

/**
 * Returns why no standby can take over, or null if one can. The lack of a complete standby does not count, because it
 * prevents no orderly move.
 */
export function whyPinned(parts: Parts, service: string, record: VolumeSet): string | null {
  const [local] = volumesOfKind(record, 'local');
  const devices = record.devices ?? servicePlanOf(parts, service)?.devices ?? [];
  if (devices.length > 0 && record.isPinned && record.standbys.length > 0)
    return `it moves only with ${devices.join(' and ')}`;
  const isTied = servicePlanOf(parts, service)?.isTied === true;
  if (local === undefined && record.standbys.length > 0 && isTied) return 'its host paths tie it to its node';
  if (local === undefined && record.standbys.length > 0) return record.isPinned ? whyStandbysWait(parts, record) : null;
  if (local === undefined) return whyNoStandby(parts, service, record);
  if (servicePlanOf(parts, service)?.volumes[local]?.copies === 1)
    return `its volume ${local} is set to have no copies`;
  return canReplicate(parts, record.holder)
    ? `${local} is local until the service restarts and btrfs can be mounted`
    : `${local} is local, because ${nameOf(parts, record.holder)} lacks btrfs-progs or systemd`;
}

function whyStandbysWait(parts: Parts, record: VolumeSet): string | null {
  if (record.policy?.isManual === true) return MANUAL;
  // The holder counts as it did when it pinned the record.
  const hadVoters = hasVotersForFailover(parts, record, ({ aid }) => aid === record.holder || !isAbsent(parts, aid));
  if (!hadVoters) return TOO_FEW_VOTERS;
  if (lacksCompleteStandby(record)) return null;
  return isOnline(parts, record.holder)
    ? TOO_FEW_VOTERS
    : `too few voters were online for an automatic failover when ${nameOf(parts, record.holder)} failed`;
}

/** Returns why the app would wait for its holder, now or usually, and what would change that. `own` is the holder's report. */
function whyWaits(service: string, record: VolumeSet, own: Report | undefined): string | null {
  if (acceptsLoss(record)) return null;
  if (own?.waitCause !== undefined) return describeWaitCause(service, own.waitCause);
  return lacksCompleteStandby(record) ? NO_COMPLETE_STANDBY : null;
}

function whyNoStandby(parts: Parts, service: string, { holder }: VolumeSet): string {
  if (isNodeSet(service)) return 'each node has its own';
  const [planned] = parts.plans.get(service)?.layout?.standbys ?? [];
  if (planned !== undefined) return `the first copy to ${nameOf(parts, planned)} has not begun`;
  const plan = servicePlanOf(parts, service);
  if (plan === undefined) return 'no other verified node with btrfs-progs and systemd may keep a copy';
  if (plan.allowed.every((node) => node === holder)) return 'no other node may run the service';
  return plan.allowed.some((node) => node !== holder && canReplicate(parts, node))
    ? 'no other node that is always on can run the service now'
    : 'no other node with btrfs-progs and systemd may run the service';
}

export async function whyNoFailover(parts: Parts, service: string): Promise<string | null> {
  const record = parts.sets.local.get(service)?.value;
  if (record === undefined) return 'its volumes do not exist yet';
  const pinned = whyPinned(parts, service, record);
  if (pinned !== null && pinned !== TOO_FEW_VOTERS && pinned !== MANUAL) return pinned;
  const [copies, own] = await Promise.all([
    usableCopies(parts, service, record),
    reportOf(parts, record.holder, service),
  ]);
  const copy = copies.find(isRecent);
  if (copy === undefined) return 'no reachable node that can run it has a recent copy';
  // A suspected voter does not pin the record yet, but must not count when the owner is told that a failover would
  // work.
  const hasVoters = hasVotersForFailover(parts, record, ({ self, liveness }) => self || liveness === 'up');
  if (pinned === null && hasVoters) {
    const isEligible = ({ node }: UsableCopy): boolean =>
      acceptsLoss(record) || completeStandbysOf(record).includes(node);
    return whyWaits(service, record, own) ?? (copies.filter(isRecent).some(isEligible) ? null : NO_COMPLETE_STANDBY);
  }
  return `${pinned ?? TOO_FEW_VOTERS}; ${nameOf(parts, copy.node)} has a copy, and takes over on your command`;
}

export async function hasFilesBeside(parts: Parts, service: string): Promise<boolean> {
  const holder = parts.sets.local.get(service)?.value.holder;
  if (holder === undefined || !isOnline(parts, holder)) return false;
  const input = { service, withFilesBeside: true };
  const report = await parts.platform.rpc.call(holder, 'volumes.report', input).catch(ignoreFault);
  return report?.hasFilesBeside === true;
}

export async function listVolumes(parts: Parts, reference: string | undefined): Promise<VolumeView[]> {
  return (await Promise.all(findAll(parts, reference).map((each) => viewsOf(parts, each)))).flat();
}

/** Implements `Volumes.windowOn`. Until the holder is chosen, assumes the node with the longest window. */
export async function windowOn(parts: Parts, service: string, allowed: readonly string[]): Promise<number | undefined> {
  const ask = (node: string): Promise<number | undefined> =>
    parts.platform.rpc.call(node, 'volumes.window-here', {}, { timeoutMs: LIMITS.responseMsMax }).then(
      ({ windowMs }) => windowMs,
      (error: unknown) => (isFault(error) ? undefined : Promise.reject(error)),
    );
  const nodes = allowed.filter((node) => isOnline(parts, node) && canReplicate(parts, node));
  if (nodes.length < 2) return undefined;
  const windows = await Promise.all(nodes.map(async (node) => (await ask(node)) ?? LIMITS.roundMs));
  const holder = nodes.indexOf(parts.sets.local.get(service)?.value.holder ?? '');
  const own = windows[holder];
  return own === undefined ? Math.max(...windows) : snapshotWindowMs(own, windows.toSpliced(holder, 1));
}

export async function inventoryOf(parts: Parts): Promise<Inventory> {
  // A backup must also work without a quorum.
  await parts.sets
    .list('', { limit: 1 })
    .catch((error: unknown) => (isFault(error) ? undefined : Promise.reject(error)));
  const { entries } = parts.platform.store.at(KEYS.removed, removal).local.list('');
  const removedSnapshots = parts.platform.store.at(KEYS.removedSnapshots, z.boolean()).local.list('');
  const named = (services: readonly string[], volumes: readonly string[]): Inventory['removed'] =>
    services.flatMap((service) => volumes.map((name) => ({ service, name })));
  return {
    volumes: allOf(parts).flatMap(({ service, record }) =>
      Object.entries(record.volumes).map(([name, kind]) => ({
        service,
        name,
        kind,
        isInUse: parts.plans.get(service)?.use === 'running',
        lastImport: record.lastImport,
        formerNames: record.formerNames,
        holder: record.holder,
        isOffline: !isOnline(parts, record.holder),
        mayBeAway: mayBeAway(parts.platform, record.holder) || isRemote(memberOf(parts, record.holder)),
        isOrphaned: memberOf(parts, record.holder) === undefined,
      })),
    ),
    setAside: allOf(parts).flatMap(({ service, record: { setAside = [] } }) =>
      setAside.map(({ snapshot, volumes }) => ({ service, snapshot, volumes })),
    ),
    removedSnapshots: removedSnapshots.entries.map(({ key }) => ({
      service: key.slice(0, key.indexOf('.')),
      snapshot: key.slice(key.indexOf('/') + 1),
    })),
    removed: [
      ...entries.flatMap(({ value }) => named([value.service, ...(value.formerNames ?? [])], value.volumes)),
      ...allOf(parts).flatMap(({ record }) => named(record.formerNames ?? [], Object.keys(record.volumes))),
    ],
  };
}

async function viewsOf(parts: Parts, { service, record, names }: Found): Promise<VolumeView[]> {
  const [own, ...reports] = await Promise.all(
    [record.holder, ...record.standbys].map((node) => reportOf(parts, node, service)),
  );
  const copies = record.standbys.map((node, index) => ({
    node: nameOf(parts, node),
    isOnline: isOnline(parts, node),
    ageMs: reports[index]?.ageMs ?? own?.standbyAges[node] ?? null,
    snapshotAt: newestOf(reports[index]?.snapshots ?? [])?.at ?? null,
    isComplete: completeStandbysOf(record).includes(node),
    isDamaged: reports[index]?.damage !== undefined,
    windowMs: own === undefined ? reports[index]?.windowMs : (own.standbyWindows?.[node] ?? LIMITS.roundMs),
  }));
  const [windowMs] = copies
    .filter((copy) => copy.isOnline)
    .flatMap((copy) => copy.windowMs ?? [])
    .sort((a, b) => a - b);
  const holder = nameOf(parts, record.holder);
  const absence = memberOf(parts, record.holder) === undefined ? 'is no longer a member' : 'does not respond';
  const trouble = own === undefined ? `${holder} ${absence}` : own.failure;
  const activity = record.waitMs > 0 ? "the former holder's lease is ending" : (own?.activity ?? null);
  const named = (loss: LostWrites): LostWrites => ({ ...loss, node: nameOf(parts, loss.node) });
  const pinned = whyPinned(parts, service, record);
  return names.map((name) => ({
    service,
    name,
    kind: record.volumes[name] ?? 'local',
    holder,
    state:
      trouble !== null ? 'waiting' : activity !== null ? 'moving' : own?.damage === undefined ? 'ready' : 'damaged',
    detail: trouble ?? activity ?? own?.damage ?? null,
    pinned: pinned ?? (lacksCompleteStandby(record) ? NO_COMPLETE_STANDBY : null),
    waitReason: (pinned === null ? whyWaits(service, record, own) : null) ?? undefined,
    copies: record.volumes[name] === 'local' ? [] : copies.toSorted((a, b) => a.node.localeCompare(b.node)),
    windowMs: record.volumes[name] === 'local' ? undefined : windowMs,
    loss: record.loss && named(record.loss),
    earlierLosses: record.earlierLosses?.map(named) ?? [],
    setAside: record.setAside?.map((each) => ({ ...each, node: nameOf(parts, each.node) })),
  }));
}

export async function listSnapshots(parts: Parts, { service, record }: Found): Promise<SnapshotView[]> {
  const copies = await snapshotsByNode(parts, service, record);
  const { setAside = [] } = record;
  // Changes that were set aside are listed even while no reachable node has them.
  return [...new Set([...copies.flatMap(({ ids }) => ids), ...setAside.map(({ snapshot }) => snapshot)])]
    .map(parseSnapshot)
    .sort(compareSnapshots)
    .map((snapshot) => ({
      id: snapshot.id,
      at: snapshot.at,
      label: snapshot.label,
      nodes: copies.filter(({ ids }) => ids.includes(snapshot.id)).map(({ node }) => nameOf(parts, node)),
      changedBytes: setAside.find((each) => each.snapshot === snapshot.id)?.bytes ?? undefined,
      isRequested: record.requestedSnapshots?.includes(snapshot.id) === true,
      isAbandoned: isAbandoned(snapshot, record.forks),
      updates: (record.marks ?? [])
        .filter((mark) => mark.snapshot === snapshot.id)
        .map(({ from, to }) => ({ from, to })),
    }));
}

export async function measureSnapshots(
  parts: Parts,
  { service, record }: Found,
  timeoutMs: number,
): Promise<(Usage & { node: string })[]> {
  const measure = (node: string): Promise<Usage> =>
    parts.platform.rpc
      .call(node, 'volumes.measure', { service, timeoutMs }, { timeoutMs: timeoutMs + LIMITS.responseMsMax })
      .catch((error: unknown) => (isFault(error) ? { bytes: null, exclusiveBytes: {} } : Promise.reject(error)));
  const copies = (await snapshotsByNode(parts, service, record)).filter(({ ids }) => ids.length > 0);
  return Promise.all(copies.map(async ({ node }) => ({ node: nameOf(parts, node), ...(await measure(node)) })));
}
