/**
 * Copies the changes that were set aside off their node. The former holder offers its snapshot to the holder,
 * which fetches it and lists it in the record. The standbys fetch what the record lists.
 */
import { join } from 'node:path';
import * as z from 'zod';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { branchPointOf, isSetAside } from '../model/set-aside.ts';
import { refused } from '../public/errors.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { folderNameOf, KEYS, type SetAside, volumesOfKind } from '../public/records.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { type LocalSet } from '../sets/local-set.ts';
import { isOnline, nameOf, snapshotsByNode } from '../sets/parts.ts';
import { fetchSnapshot } from './fetch.ts';

type Offer = Omit<SetAside, 'node'>;

/** A failed attempt is repeated after this many times its duration, because it may have written much to a disk. */
const PAUSE_FACTOR = 20;

export class SetAsideCopies {
  readonly #failures = new WeakMap<LocalSet, { readonly error: unknown; readonly retryAt: number }>();

  /** Does this node's part for all services. Throws while the last attempt for one of them has failed. */
  async round(sets: readonly LocalSet[]): Promise<void> {
    for (const set of sets) {
      const { clock } = set.parts.platform;
      const startedAt = clock.mono();
      if (startedAt < (this.#failures.get(set)?.retryAt ?? 0)) continue;
      this.#failures.delete(set);
      try {
        await copySetAside(set).catch(ignoreLostQuorum);
      } catch (error) {
        const pauseMs = Math.min(PAUSE_FACTOR * (clock.mono() - startedAt), LIMITS.setAsideCopyMsMax);
        this.#failures.set(set, { error, retryAt: clock.mono() + pauseMs });
      }
    }
    const [failure] = sets.flatMap((set) => this.#failures.get(set) ?? []);
    if (failure !== undefined) throw failure.error;
  }
}

/** Starts no process and no call unless a snapshot lacks a copy. */
async function copySetAside(set: LocalSet): Promise<void> {
  const { copy, record, self } = set;
  const { holder, standbys, setAside = [] } = record;
  if (!copy.isLoaded || record.waitMs > 0 || !isOnline(set.parts, holder)) return;
  const isListed = (id: string): boolean => setAside.some(({ snapshot }) => snapshot === id);
  const unlisted = copy.snapshots.filter((id) => isSetAside(id) && !isListed(id) && !isRemoved(set, id));
  for (const snapshot of unlisted.slice(0, LIMITS.setAsideMax - setAside.length)) await offer(set, snapshot);

  const kept = setAside.filter(({ snapshot }) => !isRemoved(set, snapshot));
  if (holder === self && kept.length < setAside.length)
    await set.write((now) => ({ ...now, setAside: now.setAside?.filter(({ snapshot }) => !isRemoved(set, snapshot)) }));
  const lacking = [holder, ...standbys].includes(self)
    ? kept.filter(({ snapshot }) => !copy.snapshots.includes(snapshot))
    : [];
  if (lacking.length === 0) return;
  // A node that has the only copy may be offline.
  const available = (await snapshotsByNode(set.parts, set.service, record)).flatMap(({ ids }) => ids);
  for (const { snapshot } of lacking)
    if (available.includes(snapshot)) await fetchSnapshot(set, snapshot, { sparesDisk: true });
}

/**
 * Returns this node's snapshots of changes that were set aside, if no other online node has them yet. Volumes that have
 * no copy elsewhere are left out, because they are reported as a whole.
 */
export async function uncopiedSetAside(set: LocalSet): Promise<readonly Holding[]> {
  const { parts, service, copy, record, self } = set;
  const own = copy.snapshots.filter((id) => isSetAside(id) && !isRemoved(set, id));
  const isSoleCopy = record.holder === self && record.standbys.length === 0;
  if (own.length === 0 || isSoleCopy) return [];
  const copies = await snapshotsByNode(parts, service, record);
  const elsewhere = copies.flatMap(({ node, ids }) => (node === self ? [] : ids));
  return own
    .filter((snapshot) => !elsewhere.includes(snapshot))
    .map((snapshot) => ({
      kind: 'set-aside',
      name: `${service}/${snapshot}`,
      text: `the changes of ${service} that were set aside as ${snapshot} stay on ${nameOf(parts, self)}`,
      blocks: false,
      folder: service,
      next: `Leave the node on until they have been copied, or delete them with \`robonet volume remove ${service} --snapshot ${snapshot}\`.`,
    }));
}

/** Fetches a former holder's snapshot, and lists it in the record. Runs on the holder. */
export async function acceptSetAside(set: LocalSet, node: string, offered: Offer): Promise<void> {
  const { parts, service, record, self } = set;
  const { snapshot } = offered;
  const mayHaveHeld = [self, ...record.standbys, ...(parts.plans.get(service)?.allowed ?? [])].includes(node);
  // The holder sets the data of a group aside within its epoch.
  const isPast = isSetAside(snapshot) && (node === self || parseSnapshot(snapshot).epoch < record.epoch);
  const hasRoom = (record.setAside?.length ?? 0) < LIMITS.setAsideMax;
  // A write would end the wait for the former holder's last changes.
  const isHolding = record.holder === self && record.waitMs === 0;
  if (!mayHaveHeld || !isPast || !hasRoom || !isHolding || isRemoved(set, snapshot))
    throw refused(
      `${nameOf(parts, self)} does not take the snapshot ${snapshot} of ${service} from ${nameOf(parts, node)}`,
    );
  await fetchSnapshot(set, snapshot, { sparesDisk: true });
  await set.write((now) => {
    const { setAside = [] } = now;
    const isListed = setAside.some((each) => each.snapshot === snapshot);
    return isListed ? now : { ...now, setAside: [...setAside, { ...offered, node }] };
  });
}

async function offer(set: LocalSet, snapshot: string): Promise<void> {
  const { parts, service, record, self } = set;
  const offered = await measure(set, snapshot);
  if (record.holder === self) return acceptSetAside(set, self, offered);
  const options = { signal: parts.platform.signal, timeoutMs: LIMITS.setAsideCopyMsMax };
  await parts.platform.rpc.call(record.holder, 'volumes.set-aside', { service, ...offered }, options);
}

async function measure({ parts, copy, record }: LocalSet, snapshot: string): Promise<Offer> {
  const { disk } = parts.pool;
  const path = copy.snapshotPath(snapshot);
  const volumes: string[] = [];
  for (const name of volumesOfKind(record, 'replicated'))
    if (await disk.hasVolume(join(path, name))) volumes.push(name);
  const branchPoint = branchPointOf(snapshot, copy.snapshots, record);
  const bytes = await (branchPoint === undefined ? disk.size(path) : copy.changesSince(branchPoint, snapshot));
  return { snapshot, volumes, bytes };
}

function isRemoved(set: LocalSet, snapshot: string): boolean {
  const removed = set.parts.platform.store.at(KEYS.removedSnapshots, z.boolean());
  return removed.local.get(`${folderNameOf(set.service, set)}/${snapshot}`) !== undefined;
}
