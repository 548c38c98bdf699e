/**
 * This node's copy of a service's replicated volumes. In its folder, `live-EPOCH` is the holder's writable subvolume
 * with one folder for each volume, `snapshots/` has read-only subvolumes, and a link in `partial/` marks a snapshot
 * that is not complete. `replaced-ID` keeps a snapshot while it is received again. `whole-ID` is read in place of a
 * snapshot that lacks nested subvolumes.
 */
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import type { Usage } from '../public/schemas.ts';
import { POOL, type VolumeDisk } from '../disk/calls.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { Pool } from './pool.ts';
import { type Label, parseSnapshot, SNAPSHOT_ID } from '../public/snapshot-id.ts';
import {
  compareSnapshots,
  historyOf,
  newestOf,
  nextSnapshotId,
  type Retention,
  surplusSnapshots,
} from '../model/snapshots.ts';
import { type LoggedStream, StreamLog } from './stream-log.ts';

/** The free space below which a failed replay of logged streams is attributed to the disk. */
const REPLAY_BYTES = 4 * LIMITS.loggedStreamsMax * LIMITS.loggedBytesMax;

const liveName = (epoch: number): string => `live-${String(epoch)}`;
const stagedName = (id: number): string => `import-${String(id)}`;
const wholeName = (id: string): string => `whole-${id}`;

interface SnapshotRequest {
  readonly epoch: number;
  readonly wall: number;
  /** The volumes that the snapshot must contain. */
  readonly volumes: readonly string[];
  /** Snapshots that thinning must keep. */
  readonly needed: readonly (string | null | undefined)[];
  readonly label: Label | undefined;
  /** True if `wasWritten` has already found a change, which saves the comparison and its sync. */
  readonly isChanged?: boolean;
}

interface Policy {
  readonly retention?: Retention;
  readonly marked: readonly string[];
}

type MountedPool = Pick<Pool, 'disk' | 'folder' | 'mounts' | 'open'>;

/** The subvolumes and snapshots of one service on this node. Calls that change them must not overlap. */
export class Copy {
  /** The ids of the snapshots that exist as subvolumes. */
  snapshots: readonly string[] = [];
  /** The epochs in which this node was the holder, and whose subvolume it still has. */
  lives: readonly number[] = [];
  /**
   * The subvolumes that an app had created inside the live subvolume at the last search. Snapshots lack their contents.
   */
  nested: readonly string[] = [];
  /** The snapshots that have a `whole-ID` copy, which includes nested subvolumes. */
  #whole: readonly string[] = [];
  /** The subvolumes of imports that have not become the live subvolume. */
  #staged: readonly string[] = [];
  /** The pool's `mounts` count when the lists were read. Undefined if they must be read again. */
  #loadedFrom: number | undefined;
  #log: StreamLog | undefined;
  readonly #pool: MountedPool;
  readonly #path: string;
  readonly #policy: () => Policy;

  constructor(pool: MountedPool, folderName: string, policy: () => Policy = () => ({ marked: [] }), mountPoint = POOL) {
    this.#policy = policy;
    this.#pool = pool;
    this.#path = join(mountPoint, folderName);
  }

  get isLoaded(): boolean {
    return this.#loadedFrom === this.#pool.mounts;
  }

  livePath(epoch: number): string {
    return join(this.#path, liveName(epoch));
  }

  snapshotPath(id: string): string {
    return join(this.#path, 'snapshots', id);
  }

  /** Returns the path at which a backup or an export reads the snapshot. */
  readPath(id: string): string {
    return this.#whole.includes(id) ? join(this.#path, wholeName(id)) : this.snapshotPath(id);
  }

  /** The later snapshots, oldest first, of which a standby has only logged the streams. */
  get logged(): readonly string[] {
    return this.#log?.idsAfter(newestOf(this.snapshots)?.id) ?? [];
  }

  /**
   * Reads the lists of subvolumes and replays the log, so that `snapshots` has all that this node can offer. The
   * snapshot `wanted` is kept if it is logged.
   */
  async load(wanted?: string): Promise<void> {
    await this.loadLists();
    if (this.logged.length === 0) return;
    await this.replayLog(wanted);
    await this.#log?.clear();
  }

  /** Applies the logged streams as snapshots, and leaves the log's file in place. */
  async replayLog(wanted?: string): Promise<void> {
    await this.loadLists();
    const entries = (await this.#log?.readAfter(newestOf(this.snapshots)?.id)) ?? [];
    if (!(await this.#replay(entries, wanted)))
      for (const entry of entries) if (!(await this.#replay([entry], wanted))) break;
  }

  async loadLists(): Promise<void> {
    await this.#pool.open();
    if (this.isLoaded) return;
    const names = await this.#disk.load(this.#path);
    this.snapshots = names.filter((name) => SNAPSHOT_ID.test(name));
    this.lives = names.flatMap((name) => (/^live-\d+$/.test(name) ? [Number(name.slice('live-'.length))] : []));
    this.#staged = names.filter((name) => /^import-\d+$/.test(name));
    this.#whole = names.flatMap((name) => /^whole-(.+)$/.exec(name)?.[1] ?? []);
    const log = new StreamLog(this.#disk, this.#logPath());
    await log.readAfter(undefined);
    this.#log = log;
    this.#loadedFrom = this.#pool.mounts;
  }

  /**
   * Creates an epoch's live subvolume from the snapshot `base`, or empty. A snapshot from during an import also has the
   * unpacked archive.
   */
  async createLive(epoch: number, base: string | null, volumes: readonly string[]): Promise<void> {
    const origin = base === null ? null : { base, newest: newestOf(this.snapshots)?.id ?? base, volumes };
    await this.#change(this.#disk.createLive(this.#path, liveName(epoch), origin));
    this.lives = [...this.lives, epoch];
  }

  /** Returns these volumes of the live subvolume to a snapshot. Nothing may use them. */
  async restoreVolumes(epoch: number, snapshot: string, volumes: readonly string[]): Promise<void> {
    await this.#change(this.#disk.restoreVolumes(this.#path, liveName(epoch), snapshot, volumes));
  }

  stagedPath(id: number): string {
    return join(this.#path, stagedName(id));
  }

  /** Makes the subvolume that an import fills, from a snapshot or empty. */
  async stage(id: number, base: string | null): Promise<void> {
    const origin = base === null ? null : { base, newest: base, volumes: [] };
    await this.#change(this.#disk.createLive(this.#path, stagedName(id), origin));
    this.#staged = [...this.#staged, stagedName(id)];
  }

  /** Makes an import's subvolume the live subvolume of that epoch, if it still exists. */
  async adoptStaged(id: number, epoch: number): Promise<void> {
    if (!this.#staged.includes(stagedName(id))) return;
    const live = this.livePath(epoch);
    await this.#change(this.#disk.setAside(live, `${live}.replaced`, this.stagedPath(id)));
    this.#staged = this.#staged.filter((name) => name !== stagedName(id));
    this.lives = [...this.lives, epoch];
  }

  async dropStaged(): Promise<void> {
    if (this.#staged.length > 0) await this.#change(this.#disk.drop(this.#path, this.#staged));
    this.#staged = [];
  }

  /** Returns the subvolumes that an app has created inside the live subvolume. May overlap other calls. */
  async findNested(epoch: number): Promise<readonly string[]> {
    this.nested = await this.#disk.nested(this.#path, liveName(epoch));
    return this.nested;
  }

  /** Turns nested subvolumes into folders, so that the next snapshot has them. Nothing may write to the subvolume. */
  async flatten(epoch: number, whileReplacing = (work: () => Promise<void>) => work()): Promise<void> {
    const nested = await this.findNested(epoch);
    const live = liveName(epoch);
    if (nested.length > 0) await whileReplacing(() => this.#change(this.#disk.flatten(this.#path, live, nested, live)));
    this.nested = [];
  }

  /**
   * Makes a copy that includes nested subvolumes, for the snapshot that was just taken. That copy is never sent: its
   * new inodes could have the numbers and generations of other inodes in later snapshots, which `btrfs send` would take
   * for the same files.
   */
  async makeWhole(epoch: number, id: string, nested: readonly string[]): Promise<void> {
    await this.#change(this.#disk.flatten(this.#path, liveName(epoch), nested, wholeName(id)));
    this.#whole = [...this.#whole, id];
  }

  get hasUnusedWhole(): boolean {
    return this.#whole.some((id) => !this.snapshots.includes(id));
  }

  /** Deletes the whole copies whose snapshots are gone. */
  async dropUnusedWhole(): Promise<void> {
    const unused = this.#whole.filter((id) => !this.snapshots.includes(id));
    await this.#change(this.#disk.drop(this.#path, unused.map(wholeName)));
    this.#whole = this.#whole.filter((id) => !unused.includes(id));
  }

  /**
   * Whether the live subvolume was written since the snapshot `latest`. Undefined if only `snapshot` can determine
   * that.
   */
  async wasWritten(epoch: number, latest = this.#lastOf(epoch)): Promise<boolean | undefined> {
    if (latest === undefined || latest !== this.#lastOf(epoch)) return undefined;
    return this.#disk.wasWritten(this.#path, liveName(epoch), latest);
  }

  /**
   * Takes a snapshot if there are changes or a label, and thins the other snapshots. Returns the newest snapshot, or
   * undefined if a volume is missing.
   */
  async snapshot({ epoch, wall, volumes, needed, label, isChanged }: SnapshotRequest): Promise<string | undefined> {
    const last = label === undefined && isChanged !== true ? this.#lastOf(epoch) : undefined;
    const id = nextSnapshotId(this.snapshots, epoch, wall, label);
    const surplus = this.#surplus([...this.snapshots, id], [...needed, id]);
    const order = { live: liveName(epoch), id, volumes, unlessSameAs: last, surplus };
    const outcome = await this.#change(this.#disk.snapshot(this.#path, order));
    if (outcome === 'lost') return undefined;
    if (outcome === 'unchanged') return last;
    this.snapshots = [...this.snapshots.filter((other) => !surplus.includes(other)), id];
    return id;
  }

  /**
   * Deletes the live subvolume of a past epoch. Unless it equals one of the snapshots `passedOn`, its contents are
   * first kept as a new snapshot, dated like the epoch's last snapshot. Returns that new snapshot, if any.
   */
  async retire(
    epoch: number,
    passedOn: readonly (string | null)[],
    wall: number,
    label: Label,
  ): Promise<string | undefined> {
    await this.flatten(epoch);
    const last = this.#lastOf(epoch);
    const id = nextSnapshotId(this.snapshots, epoch, last === undefined ? wall : parseSnapshot(last).at, label);
    const unlessSameAs = last !== undefined && passedOn.includes(last) ? last : undefined;
    const order = { live: liveName(epoch), id, volumes: [], unlessSameAs, surplus: [] };
    const isKept = (await this.#change(this.#disk.snapshot(this.#path, order))) === 'taken';
    if (isKept) this.snapshots = [...this.snapshots, id];
    await this.#change(this.#disk.drop(this.#path, [liveName(epoch)]));
    this.lives = this.lives.filter((other) => other !== epoch);
    return isKept ? id : undefined;
  }

  /**
   * Returns the bytes that the snapshot `id` has and `other` lacks. The next snapshot stands in for a snapshot that is
   * gone.
   */
  async difference(id: string, other: string): Promise<number> {
    const history = historyOf(this.snapshots);
    const [first, second] = [id, other].map(
      (wanted) => history.find((each) => compareSnapshots(each, parseSnapshot(wanted)) >= 0)?.id,
    );
    if (first === undefined || second === undefined || first === second) return 0;
    return this.#disk.difference(this.#path, first, second);
  }

  /** Returns the bytes that the snapshot `id` has and the snapshot `earlier` lacks. */
  changesSince(earlier: string, id: string): Promise<number> {
    return this.#disk.difference(this.#path, id, earlier);
  }

  async drop(ids: readonly string[]): Promise<void> {
    const paths = ids.map((id) => `snapshots/${id}`);
    if (ids.length > 0) await this.#change(this.#disk.drop(this.#path, paths));
    this.snapshots = this.snapshots.filter((id) => !ids.includes(id));
  }

  /**
   * Measures the space that the snapshots hold beyond `current`, and that each holds alone, as far as the time allows.
   * May overlap other calls.
   */
  async usage(current: string | undefined, timeoutMs: number): Promise<Usage> {
    const folders = [
      ...(current === undefined ? [] : [current]),
      '.',
      ...this.snapshots.map((id) => `snapshots/${id}`),
    ];
    const rows = await this.#disk.usage(this.#path, folders, timeoutMs);
    const all = rows.find(({ path }) => path === '.')?.total;
    const inUse = current === undefined ? 0 : rows.find(({ path }) => path === current)?.total;
    const snapshots = rows.filter(({ path }) => path.startsWith('snapshots/'));
    return {
      bytes: all === undefined || inUse === undefined ? null : Math.max(0, all - inUse),
      exclusiveBytes: Object.fromEntries(snapshots.map(({ path, exclusive }) => [basename(path), exclusive])),
    };
  }

  send(id: string, parent: string | undefined): AsyncIterable<Uint8Array> {
    return this.#disk.send(this.#path, id, parent);
  }

  /**
   * Receives a snapshot from a btrfs stream. The snapshot is kept, replacing any with the same ID, only if the stream
   * ends cleanly and `confirm` does not throw.
   */
  async receive(
    id: string,
    input: AsyncIterable<Uint8Array>,
    confirm: () => void,
    needed: readonly (string | null)[],
  ): Promise<void> {
    const all = [...this.snapshots.filter((other) => other !== id), id];
    const surplus = this.#surplus(all, [...needed, id]);
    await this.#apply(
      id,
      input,
      confirm,
      all.filter((other) => !surplus.includes(other)),
    );
    if (this.logged.length === 0) await this.#log?.clear();
  }

  /** Appends a stream to the standby's log without applying it. */
  async log(entry: LoggedStream): Promise<void> {
    const { logged } = this;
    const newest = logged.at(-1) ?? newestOf(this.snapshots)?.id;
    const isNext = entry.parent === newest && newestOf([entry.id, newest])?.id !== newest;
    if (this.#log === undefined || !isNext)
      throw new Error(`${entry.id} does not follow the standby's newest snapshot`);
    if (logged.length >= LIMITS.loggedStreamsMax) throw new Error("the standby's log is full");
    await this.#change(this.#log.append(entry));
  }

  /** Makes the snapshot that `unreadable` reads, which thinning leaves alone. */
  async prepareCheck(path: string): Promise<void> {
    await this.#change(this.#disk.prepareCheck(this.#path, path));
  }

  /**
   * Reads these files, or all if none is given, and returns the unreadable ones. Paths begin with `./`. May overlap
   * other calls.
   */
  unreadable(files: readonly string[]): Promise<readonly string[]> {
    return this.#disk.unreadable(this.#path, files);
  }

  async remove(): Promise<void> {
    await this.#pool.open();
    await this.#change(this.#disk.removeCopy(this.#path));
    this.#loadedFrom = undefined;
    await this.#disk.deleteLog(this.#logPath());
  }

  async #apply(
    id: string,
    input: AsyncIterable<Uint8Array>,
    confirm: () => void,
    kept: readonly string[],
  ): Promise<void> {
    const earlier = this.snapshots.filter((other) => other !== id);
    const { mounts } = this.#pool;
    this.#loadedFrom = undefined; // after a failure, loading deletes what was received
    await this.#disk.receive(this.#path, id, earlier, input);
    confirm();
    await this.#disk.commit(this.#path, id, kept);
    this.snapshots = kept;
    this.#loadedFrom = mounts;
  }

  /**
   * Applies logged streams. Returns false if they do not apply. Throws if the disk is the cause, so that they stay in
   * the log.
   */
  async #replay(entries: readonly LoggedStream[], wanted: string | undefined): Promise<boolean> {
    const ids = entries.map(({ id }) => id);
    const last = ids.at(-1);
    if (last === undefined) return true;
    // Another standby may be one snapshot behind, and needs a parent in common.
    const needed = [...ids.slice(-LIMITS.latestSnapshots), wanted, ...this.#policy().marked];
    const kept = [...this.snapshots, ...ids.filter((id) => needed.includes(id))];
    try {
      await this.#apply(
        last,
        Readable.from([Buffer.concat(entries.map(({ stream }) => stream))]),
        () => undefined,
        kept,
      );
    } catch (error) {
      const { freeBytes, poolFreeBytes } = await this.#disk.measure(this.#pool.folder());
      if (Math.min(freeBytes, poolFreeBytes) < REPLAY_BYTES) throw error;
      await this.loadLists();
    }
    return this.snapshots.includes(last);
  }

  #logPath(): string {
    return join(this.#pool.folder(), `${basename(this.#path)}.log`);
  }

  #surplus(ids: readonly string[], needed: SnapshotRequest['needed']): readonly string[] {
    const { retention, marked } = this.#policy();
    return surplusSnapshots(ids, [...needed, ...marked], retention);
  }

  #lastOf(epoch: number): string | undefined {
    return newestOf(this.snapshots.filter((id) => Number.parseInt(id, 10) === epoch))?.id;
  }

  /**
   * Awaits a change of the disk. After a failure, marks the lists as stale, because they may be wrong until the next
   * `load`.
   */
  #change<Result>(call: Promise<Result>): Promise<Result> {
    return call.catch((error: unknown) => {
      this.#loadedFrom = undefined;
      throw error;
    });
  }

  get #disk(): VolumeDisk {
    return this.#pool.disk;
  }
}
