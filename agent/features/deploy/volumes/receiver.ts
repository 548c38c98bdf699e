/** The copy on a node that is not the holder: it receives snapshots, knows their age, and serves them. */
import { join } from 'node:path';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { handOver } from '#core/node/block-pool.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Renewal, Report } from './contract.ts';
import { packFolder } from './folders.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { LocalSet } from './local-set.ts';
import { nameOf } from './parts.ts';
import { refused } from './public/errors.ts';
import { newestOf, parseSnapshot, type Snapshot } from './snapshots.ts';

const SPACE_CHECK_BYTES = 16 * 1_024 * 1_024;

interface Announced {
  readonly epoch: number;
  readonly ageMs: number | null;
  readonly wall?: number | undefined;
}

export class Receiver {
  readonly #set: LocalSet;
  /** When the holder of that epoch last had the contents of the newest snapshot. `wall` is by the holder's clock. */
  #matched: { readonly epoch: number; readonly at: number; readonly wall: number | undefined } | undefined;
  #receiving: AbortController | undefined;
  /** Why this node's copy cannot be used. */
  #failure: string | null = null;

  constructor(set: LocalSet) {
    this.#set = set;
  }

  get ageMs(): number | null {
    return this.#failure === null && this.#set.damage.length === 0 && this.#matched?.epoch === this.#set.record.epoch
      ? Math.max(0, sinceBoot() - this.#matched.at)
      : null;
  }

  report(): Pick<Report, 'ageMs' | 'snapshots'> {
    return { snapshots: this.#set.copy.snapshots, ageMs: this.ageMs };
  }

  /** What a takeover from the newest snapshot lacks: at most `ageMs` of changes, those after `since` by the holder's clock. */
  lagOf(newest: Snapshot): { readonly ageMs: number; readonly since: number } {
    const { wall } = this.#set.parts.platform.clock.now();
    if (this.ageMs === null) return { ageMs: Math.max(0, wall - newest.at), since: newest.at };
    const ageMs = this.ageMs + LIMITS.transitMs;
    return { ageMs, since: this.#matched?.wall ?? wall - ageMs };
  }

  /** Returns the copy's part of the response. */
  onRenewal(
    request: Announced & { readonly newest: string | null },
    isFromHolder: boolean,
  ): Pick<Renewal, 'failure' | 'snapshots'> {
    const { copy, damage } = this.#set;
    const failure = this.#failure;
    if (isFromHolder && request.newest === newestOf(copy.snapshots)?.id) this.#match(request, sinceBoot());
    if (!isFromHolder || !copy.isLoaded || failure !== null) return { snapshots: null, failure };
    // A damaged copy offers no parent, and so gets a whole snapshot.
    return { snapshots: damage.length === 0 ? copy.snapshots : [], failure };
  }

  /** Ends the transfer in progress, which frees the disk queue. */
  interrupt(reason: string): void {
    this.#receiving?.abort(new Error(reason));
  }

  /** Call in every round on every node but the holder. It waits for the disk. */
  async round(): Promise<void> {
    const { parts, copy, disk, self } = this.#set;
    const { standbys } = this.#set.record;
    if (!standbys.includes(self) && !parts.pool.exists) return;
    await disk.run(async () => {
      await copy.load().catch((error: unknown) => {
        this.#failure = messageOf(error);
        throw error;
      });
      this.#failure = null;
      await this.#set.makeRoom([]);
      await this.#set.retireLives();
    });
  }

  async receive(
    from: string,
    request: Announced & { readonly snapshot: string },
    upload: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const { parts, copy, disk, service, self } = this.#set;
    const startedAt = sinceBoot();
    const confirm = (): void => {
      const { holder, epoch, standbys } = this.#set.record;
      const snapshot = parseSnapshot(request.snapshot);
      if (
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
    await disk.run(async () => {
      await copy.load();
      await this.#requireSpace();
      const stream = this.#whileSpaceLasts(until(signal, upload));
      if (this.#set.damage.length > 0 || !copy.snapshots.includes(request.snapshot))
        await copy.receive(request.snapshot, stream, confirm, [this.#set.record.base]);
      if (newestOf(copy.snapshots)?.id === request.snapshot) this.#match(request, startedAt);
    });
    await this.#set.recheckDamage();
  }

  /** For a restore on the holder. */
  send(to: string, snapshot: string, parent: string | undefined): AsyncIterable<Uint8Array> {
    const { parts, copy, record, service } = this.#set;
    if (record.holder !== to) throw refused(`${nameOf(parts, to)} does not hold the volumes of ${service}`);
    return copy.send(snapshot, parent);
  }

  pack(volume: string, snapshot: string, entry: string | undefined): AsyncIterable<Uint8Array> {
    const { parts, copy } = this.#set;
    return packFolder(parts.pool.disk, join(copy.snapshotPath(snapshot), volume), entry);
  }

  /** A copy must not fill the disk that this node's own services write to. */
  async *#whileSpaceLasts(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const piece of stream) {
      bytes += piece.length;
      if (bytes >= SPACE_CHECK_BYTES) await this.#requireSpace();
      bytes %= SPACE_CHECK_BYTES;
      yield handOver(piece);
    }
  }

  async #requireSpace(): Promise<void> {
    const { parts, self } = this.#set;
    const { freeBytes, reserveBytes } = await parts.pool.measure();
    if (freeBytes < reserveBytes) throw refused(`${nameOf(parts, self)} has only ${formatBytes(freeBytes)} free`);
  }

  #match({ epoch, ageMs, wall }: Announced, now: number): void {
    if (ageMs !== null) this.#matched = { epoch, at: now - ageMs, wall: wall === undefined ? undefined : wall - ageMs };
  }
}

/** Throws as soon as `signal` aborts, also while the source is silent. */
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
