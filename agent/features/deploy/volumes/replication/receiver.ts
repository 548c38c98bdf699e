/** Manages the copy on a node that is not the holder: receives snapshots, tracks their age, and serves them. */
import { join } from 'node:path';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { completeStandbysOf } from '../lease/completeness.ts';
import { lossesOf } from '../model/describe.ts';
import type { Renewal, Report } from '../public/schemas.ts';
import { isSetAside } from '../model/set-aside.ts';
import { requireSpace, whileSpaceLasts } from './space-guard.ts';
import { packFolder } from '../storage/folders.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isAbsent, nameOf } from '../sets/parts.ts';
import { refused } from '../public/errors.ts';
import { parseSnapshot, type Snapshot } from '../public/snapshot-id.ts';
import { newestOf } from '../model/snapshots.ts';
import { readIfSmall } from '../storage/stream-log.ts';

const LOG_AGE_MS_MAX = LIMITS.checkpointMsMax + LIMITS.stallMsMax;

interface Announced {
  readonly epoch: number;
  readonly ageMs: number | null;
  readonly wall?: number | undefined;
}

export class Receiver {
  readonly #set: LocalSet;
  /** When the holder of that epoch last had the contents of that snapshot. `wall` is by the holder's clock. */
  #matched:
    | { readonly snapshot: string; readonly epoch: number; readonly at: number; readonly wall: number | undefined }
    | undefined;
  /** The holder's last renewal of its lease. */
  #renewal: { readonly at: number; readonly windowMs: number | undefined } | undefined;
  /** When the log must be replayed, unless a checkpoint has replaced it. */
  #replayAt = sinceBoot() + LOG_AGE_MS_MAX;
  #receiving: AbortController | undefined;
  /** Why this node's copy cannot be used. */
  #failure: string | null = null;

  constructor(set: LocalSet) {
    this.#set = set;
  }

  get ageMs(): number | null {
    const { damage, record } = this.#set;
    const matched = this.#matched;
    const isIntact = this.#failure === null && damage.length === 0;
    // A logged snapshot is gone if its stream did not apply.
    const isKnown = matched?.epoch === record.epoch && matched.snapshot === this.#newest();
    return isIntact && isKnown ? Math.max(0, sinceBoot() - matched.at) : null;
  }

  report(): Pick<Report, 'ageMs' | 'snapshots' | 'windowMs'> {
    const { snapshots, logged } = this.#set.copy;
    return { snapshots: [...snapshots, ...logged.slice(-1)], ageMs: this.ageMs, windowMs: this.#renewal?.windowMs };
  }

  /**
   * Returns what a takeover from the newest snapshot would lose: at most `ageMs` of changes, those after `since` by the
   * holder's clock.
   */
  lagOf(newest: Snapshot): { readonly ageMs: number; readonly since: number } {
    const { wall } = this.#set.parts.platform.clock.now();
    if (this.ageMs === null) return { ageMs: Math.max(0, wall - newest.at), since: newest.at };
    const ageMs = this.ageMs + LIMITS.transitMs;
    return { ageMs, since: this.#matched?.wall ?? wall - ageMs };
  }

  /** Notes a renewal of the lease, and returns the fields of the response that describe this copy. */
  onRenewal(
    request: Announced & { readonly newest: string | null; readonly windowMs?: number | undefined },
    isFromHolder: boolean,
  ): Pick<Renewal, 'failure' | 'logged' | 'snapshots' | 'windowMs'> {
    const { copy, damage, parts } = this.#set;
    const untold = { snapshots: null, failure: this.#failure, windowMs: parts.pool.budget.windowMs() };
    if (!isFromHolder) return untold;
    this.#renewal = { at: sinceBoot(), windowMs: request.windowMs };
    this.#match(request.newest, request, sinceBoot());
    if (!copy.isLoaded || this.#failure !== null || this.#isReplayDue()) return untold;
    // A damaged copy offers no parent, and so gets a full snapshot.
    return damage.length > 0
      ? { ...untold, snapshots: [] }
      : { ...untold, snapshots: copy.snapshots, logged: copy.logged };
  }

  /** Ends the transfer in progress, which frees the disk queue. */
  interrupt(reason: string): void {
    this.#receiving?.abort(new Error(reason));
  }

  /**
   * Loads the copy, replays its log if that is due, and deletes what is obsolete. Call this in every round on every
   * node but the holder. Waits for the disk queue.
   */
  async round(): Promise<void> {
    const { parts, copy, disk, self } = this.#set;
    const { standbys } = this.#set.record;
    if (!standbys.includes(self) && !parts.pool.exists) return;
    await disk.runExclusive(async () => {
      const noteFailure = (error: unknown): never => {
        this.#failure = messageOf(error);
        throw error;
      };
      await copy.loadLists().catch(noteFailure);
      if (this.#isReplayDue()) await this.#replay().catch(noteFailure);
      this.#failure = null;
      await this.#set.retireLives();
      if (copy.snapshots.length > 0 && copy.lives.length === 0 && this.#isLeftOnDevice()) await copy.remove();
    });
  }

  /**
   * Whether this remote device has a copy that is no longer needed. Any other former standby keeps its copy, so that a
   * later transfer is short.
   */
  #isLeftOnDevice(): boolean {
    const { parts, record, copy, self } = this.#set;
    const { members } = parts.platform;
    const isOnlyHere = (id: string): boolean =>
      isSetAside(id) && !(record.setAside ?? []).some(({ snapshot }) => snapshot === id);
    const isNeeded =
      copy.snapshots.some(isOnlyHere) ||
      [record.holder, ...record.standbys].includes(self) ||
      lossesOf(record).some(({ node }) => node === self);
    return isRemote(members.self()) && !isNeeded && members.get(record.holder)?.liveness === 'up';
  }

  async receive(
    from: string,
    request: Announced & { readonly snapshot: string; readonly logAfter?: string | undefined },
    upload: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const { parts, copy, disk, service, self } = this.#set;
    const startedAt = sinceBoot();
    const confirm = (): void => {
      const { holder, epoch, standbys } = this.#set.record;
      const snapshot = parseSnapshot(request.snapshot);
      // The holder would let a sync return, which the takeover's base lacks.
      const mayStillTakeOver =
        completeStandbysOf(this.#set.record).includes(self) && this.#set.replacedRevision === this.#set.entry.revision;
      if (
        mayStillTakeOver ||
        holder !== from ||
        epoch !== request.epoch ||
        !standbys.includes(self) ||
        snapshot.epoch !== epoch ||
        snapshot.label === 'unreplicated'
      )
        throw refused(`${nameOf(parts, self)} takes no snapshots of ${service} from ${nameOf(parts, from)}`);
    };
    confirm();
    this.#receiving?.abort(new Error('the holder has started another transfer'));
    this.#receiving = new AbortController();
    const { signal } = this.#receiving;
    await disk.runExclusive(async () => {
      const { snapshot, logAfter } = request;
      await copy.loadLists();
      if (this.#isReplayDue()) await this.#replay();
      await requireSpace(parts, 'small');
      if (logAfter === undefined) await this.#apply(snapshot, until(signal, upload), confirm);
      else await this.#log(snapshot, logAfter, until(signal, upload), confirm);
      this.#match(snapshot, request, startedAt);
    });
    await this.#set.recheckDamage();
  }

  requireHolder(node: string): void {
    const { parts, record, service } = this.#set;
    if (record.holder !== node) throw refused(`${nameOf(parts, node)} does not hold the volumes of ${service}`);
  }

  /** Streams a snapshot to the holder, for a restore. A standby gets only changes that were set aside. */
  send(to: string, snapshot: string, parent: string | undefined): AsyncIterable<Uint8Array> {
    const { copy, record } = this.#set;
    if (!isSetAside(snapshot) || !record.standbys.includes(to)) this.requireHolder(to);
    return this.#afterReplay(snapshot, () =>
      copy.send(
        snapshot,
        copy.snapshots.find((id) => id === parent),
      ),
    );
  }

  pack(volume: string, snapshot: string, entry: string | undefined): AsyncIterable<Uint8Array> {
    return this.read(volume, snapshot, (folder) => packFolder(this.#set.parts.pool.disk, folder, entry));
  }

  /** Runs `read` on the folder of a volume in a snapshot. */
  read<Item>(volume: string, snapshot: string, read: (folder: string) => AsyncIterable<Item>): AsyncIterable<Item> {
    const folder = join(this.#set.copy.snapshotPath(snapshot), volume);
    return this.#afterReplay(snapshot, () => read(folder));
  }

  async *#afterReplay<Item>(snapshot: string, read: () => AsyncIterable<Item>): AsyncGenerator<Item> {
    const { copy, disk } = this.#set;
    if (copy.logged.includes(snapshot)) await disk.runExclusive(() => this.#replay(snapshot));
    yield* read();
  }

  async #log(id: string, parent: string, upload: AsyncIterable<Uint8Array>, confirm: () => void): Promise<void> {
    const { copy, parts, service } = this.#set;
    const stream = await readIfSmall(upload);
    if (stream === undefined) throw refused(`the snapshot ${id} is too large to be logged`);
    confirm();
    if (copy.logged.length === 0) this.#replayAt = sinceBoot() + LOG_AGE_MS_MAX;
    await copy.log({ parent, id, stream });
    parts.pool.budget.charge(service, 'logged', stream.length);
  }

  async #apply(id: string, upload: AsyncIterable<Uint8Array>, confirm: () => void): Promise<void> {
    const { copy, damage, parts, record, service } = this.#set;
    if (damage.length === 0 && copy.snapshots.includes(id)) return;
    const hadLog = copy.logged.length > 0;
    const received = { bytes: 0 };
    await copy.receive(id, whileSpaceLasts(parts, upload, received), confirm, [record.base]).catch((error: unknown) => {
      // The logged streams have the same changes, and may not apply either.
      this.#replayAt = 0;
      throw error;
    });
    const isLarge = !hadLog && received.bytes > LIMITS.loggedBytesMax;
    parts.pool.budget.charge(service, isLarge ? 'large' : 'checkpoint', received.bytes);
  }

  #isReplayDue(): boolean {
    const { copy, parts, record, self } = this.#set;
    const [first] = copy.logged;
    if (first === undefined) return false;
    const getsCheckpoint = parseSnapshot(first).epoch === record.epoch && record.standbys.includes(self);
    if (!getsCheckpoint || sinceBoot() >= this.#replayAt) return true;
    if (this.#renewal === undefined) return false;
    // The replay then overlaps the wait for the holder's lease.
    const isHolderLost = sinceBoot() - this.#renewal.at >= LIMITS.silenceMsMin && isAbsent(parts, record.holder);
    return isHolderLost && !record.isPinned && !record.isPaused;
  }

  async #replay(wanted?: string): Promise<void> {
    const { copy, parts, service, self } = this.#set;
    const newest = this.#newest();
    await copy.load(wanted);
    if (this.#newest() === newest) return;
    const text = `${nameOf(parts, self)} could not apply the last changes to its copy of ${service}'s volumes, and needs them again`;
    parts.platform.node.record({ code: 'VOLUME_DAMAGED', severity: 'warning', text });
  }

  #newest(): string | undefined {
    const { logged, snapshots } = this.#set.copy;
    return logged.at(-1) ?? newestOf(snapshots)?.id;
  }

  #match(snapshot: string | null, { epoch, ageMs, wall }: Announced, now: number): void {
    if (ageMs === null || snapshot !== this.#newest()) return;
    this.#matched = { snapshot, epoch, at: now - ageMs, wall: wall === undefined ? undefined : wall - ageMs };
  }
}

/** Passes a stream through, and throws as soon as `signal` aborts, even while the source sends nothing. */
async function* until(signal: AbortSignal, source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const iterator = source[Symbol.asyncIterator]();
  for (;;) {
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<IteratorResult<Uint8Array>>();
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort);
    iterator.next().then(resolve, reject);
    const next = await promise.finally(() => signal.removeEventListener('abort', abort));
    if (next.done === true) return;
    yield next.value;
  }
}
