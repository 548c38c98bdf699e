/**
 * This node's copy of a service's replicated volumes: `live-EPOCH` is the holder's subvolume with one folder for each volume,
 * `snapshots/` has read-only subvolumes, and a link in `partial/` marks one that is not complete. `replaced-ID` keeps a snapshot while it is received again.
 */
import { basename, join } from 'node:path';
import { type RootScript, runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { joinIntoBlocks } from '#core/node/block-pool.ts';
import type { Usage } from './contract.ts';
import { STAGING } from './folders.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { POOL, type Pool } from './pool.ts';
import {
  historyOf,
  type Label,
  newestOf,
  nextSnapshotId,
  parseSnapshot,
  type Retention,
  SNAPSHOT_ID,
  surplusSnapshots,
} from './snapshots.ts';

/** A received stream chooses its own names, and may have left a link to another subvolume. `keep` deletes all snapshots but its arguments. */
const PRELUDE = `mountpoint -q ${POOL} || { echo 'the file system of volumes is not mounted' >&2; exit 1; }
[ -d "$1/partial" ] || mkdir -p "$1/snapshots" "$1/partial"; cd "$1"; shift
drop() { for each; do if [ -L "$each" ]; then rm "$each"; elif [ -e "$each" ]; then btrfs subvolume delete "$each" >/dev/null 2>&1 || rm -rf "$each"; fi; done; }
keep() { kept=" $* "; for path in snapshots/* snapshots/.[!.]* snapshots/..?*; do
  case $path in *' '*) ;; *) case $kept in *" \${path#snapshots/} "*) [ -L "$path" ] || continue;; esac;; esac
  drop "$path"; done; }
field() { btrfs subvolume show "$1" | sed -n "s/^[[:space:]]*$2:[[:space:]]*//p"; }
`;

/** Undoes an interrupted transfer, then lists the snapshots and the other subvolumes. */
const LOAD = `for marker in partial/*; do [ -L "$marker" ] || continue
  earlier=$(for link in "$marker" partial/.more-*; do [ ! -L "$link" ] || readlink "$link" || exit; done)
  keep $earlier; rm "$marker"
done
for old in replaced-*; do
  [ ! -d "$old" ] || [ -d "snapshots/\${old#replaced-}" ] || btrfs subvolume snapshot -r "$old" "snapshots/\${old#replaced-}" >/dev/null; drop "$old"
done
ls snapshots; ls`;

const SET_ASIDE = 'btrfs subvolume snapshot -r "snapshots/$1" "replaced-$1" >/dev/null; drop "snapshots/$1"';

/** A subvolume's generation shows a change only after a sync. Arguments: live, its volumes, the last snapshot or nothing, the new one, surplus ones. */
const SNAPSHOT = `for name in $2; do [ -d "$1/$name" ] || { echo lost; exit 0; }; done
if [ -n "$3" ]; then
  btrfs filesystem sync .; now=$(field "$1" Generation); then=$(field "snapshots/$3" 'Gen at creation')
  [ "\${now:?}" -gt "\${then:?}" ] || { echo "$now"; exit 0; }
fi
btrfs subvolume snapshot -r "$1" "snapshots/$4" >/dev/null; echo taken; shift 4; cd snapshots; drop "$@"`;

/**
 * The marker is a link, which a power cut cannot leave without its text. Arguments: the new snapshot, then the earlier
 * ones in lists that each fit into a link.
 */
const RECEIVE = `id=$1; first=$2; shift 2
while [ $# -gt 0 ]; do ln -sfT "$1" "partial/.more-$#"; shift; done
ln -sT "$first" "partial/$id"; exec btrfs receive -q -e --chroot snapshots`;
const IDS_PER_LINK = 100;

/** Arguments: live, its base, the newest snapshot, then the volumes. One that the base lacks is as in the newest. */
const CLONE = `live=$1; base=$2; newest=$3; shift 3
drop clone; btrfs subvolume snapshot "snapshots/$base" clone >/dev/null; rm -rf "clone/${STAGING}"
for name; do
  [ -e "clone/$name" ] || [ ! -d "snapshots/$newest/$name" ] || cp -a --reflink=auto "snapshots/$newest/$name" clone/
done
btrfs filesystem sync .; mv -T clone "$live"; btrfs filesystem sync .`;

/** Arguments: seconds, then folders. Thinning may delete one meanwhile. */
const USAGE = 'seconds=$1; shift; timeout "$seconds" ionice -c 3 btrfs filesystem du -s --raw "$@" || true';

/** Arguments: the new snapshot, then those to keep. */
const COMMIT = `[ ! -L "snapshots/$1" ] && [ "$(btrfs property get -ts "snapshots/$1" ro)" = ro=true ] || { echo 'the stream is incomplete' >&2; exit 1; }
for id; do [ -d "snapshots/$id" ] && [ ! -L "snapshots/$id" ] || { echo 'the stream has changed an earlier snapshot' >&2; exit 1; }; done
keep "$@"; rm -f "partial/$1" partial/.more-*; drop "replaced-$1"; btrfs filesystem sync .`;

/** Prints the files that cannot be read, each followed by a zero byte. Arguments: the files to read, or none for all. */
const READ = `trap 'cd ..; drop check' EXIT; cd check
if [ $# -gt 0 ]; then for each; do [ -L "$each" ] || [ ! -f "$each" ] || cat "$each" >/dev/null 2>&1 || printf '%s\\0' "$each"; done; exit 0; fi
ionice -c 3 find . -type f -exec sh -c 'cat "$@" >/dev/null 2>&1 || for each; do cat "$each" >/dev/null 2>&1 || printf "%s\\0" "$each"; done' sh {} +`;

interface SnapshotRequest {
  readonly epoch: number;
  readonly wall: number;
  /** The volumes that it must contain. */
  readonly volumes: readonly string[];
  /** Snapshots that thinning must keep. */
  readonly needed: readonly (string | null | undefined)[];
  readonly label: Label | undefined;
}

interface Policy {
  readonly retention?: Retention;
  readonly marked: readonly string[];
}

/** Calls that change it must not overlap. */
export class Copy {
  snapshots: readonly string[] = [];
  /** The epochs in which this node was the holder, and whose subvolume it still has. */
  lives: readonly number[] = [];
  /** The generation of the holder's subvolume, if the last look found it unchanged. */
  quietGeneration: number | undefined;
  /** The mount of the pool from which the lists were read. */
  #loadedFrom: number | undefined;
  readonly #pool: Pool;
  readonly #path: string;
  readonly #policy: () => Policy;

  constructor(pool: Pool, folderName: string, policy: () => Policy = () => ({ marked: [] })) {
    this.#policy = policy;
    this.#pool = pool;
    this.#path = join(POOL, folderName);
  }

  get isLoaded(): boolean {
    return this.#loadedFrom === this.#pool.mounts;
  }

  livePath(epoch: number): string {
    return join(this.#path, `live-${String(epoch)}`);
  }

  snapshotPath(id: string): string {
    return join(this.#path, 'snapshots', id);
  }

  async load(): Promise<void> {
    await this.#pool.open();
    if (this.isLoaded) return;
    const names = (await runAsRoot(this.#script(LOAD, []))).split('\n');
    this.snapshots = names.filter((name) => SNAPSHOT_ID.test(name));
    this.lives = names.flatMap((name) => (/^live-\d+$/.test(name) ? [Number(name.slice('live-'.length))] : []));
    this.#loadedFrom = this.#pool.mounts;
  }

  /** From a snapshot, or empty. A snapshot from during an import also has the unpacked archive. */
  async createLive(epoch: number, base: string | null, volumes: readonly string[]): Promise<void> {
    const live = this.livePath(epoch);
    if (base === null) await this.#change('btrfs subvolume create "$1" >/dev/null; btrfs filesystem sync .', [live]);
    else await this.#change(CLONE, [live, base, newestOf(this.snapshots)?.id ?? base, ...volumes]);
    this.lives = [...this.lives, epoch];
  }

  /** Takes one if there are changes or a label, and thins the others. Returns the newest, or undefined if a volume is missing. */
  async snapshot({ epoch, wall, volumes, needed, label }: SnapshotRequest): Promise<string | undefined> {
    const last = label === undefined ? this.#lastOf(epoch) : undefined;
    const id = nextSnapshotId(this.snapshots, epoch, wall, label);
    const surplus = this.#surplus([...this.snapshots, id], [...needed, id]);
    this.quietGeneration = undefined;
    const outcome = (
      await this.#change(SNAPSHOT, [this.livePath(epoch), volumes.join(' '), last ?? '', id, ...surplus])
    ).trim();
    if (outcome === 'lost') return undefined;
    if (outcome !== 'taken') {
      this.quietGeneration = Number(outcome);
      return last;
    }
    this.snapshots = [...this.snapshots.filter((other) => !surplus.includes(other)), id];
    return id;
  }

  /** Deletes the subvolume of a past epoch. Unless it equals the snapshot `passedOn`, it is kept as a snapshot with the date of its last one, which is returned. */
  async retire(
    epoch: number,
    passedOn: readonly (string | null)[],
    wall: number,
    label: Label,
  ): Promise<string | undefined> {
    const last = this.#lastOf(epoch);
    const id = nextSnapshotId(this.snapshots, epoch, last === undefined ? wall : parseSnapshot(last).at, label);
    const isKept =
      (await this.#change(SNAPSHOT, [
        this.livePath(epoch),
        '',
        last !== undefined && passedOn.includes(last) ? last : '',
        id,
      ])) === 'taken\n';
    if (isKept) this.snapshots = [...this.snapshots, id];
    await this.#change('drop "$1"', [this.livePath(epoch)]);
    this.lives = this.lives.filter((other) => other !== epoch);
    return isKept ? id : undefined;
  }

  /** Keeps the labelled snapshots, the latest, and those `needed`. Returns how many it has deleted. */
  async dropOlderHalf(needed: readonly (string | null | undefined)[]): Promise<number> {
    const spare = historyOf(this.snapshots)
      .slice(0, -LIMITS.latestSnapshots)
      .flatMap(({ id, label }) => (label === null && !needed.includes(id) ? [id] : []));
    const dropped = spare.slice(0, Math.ceil(spare.length / 2));
    await this.drop(dropped);
    return dropped.length;
  }

  async drop(ids: readonly string[]): Promise<void> {
    if (ids.length > 0) await this.#change('cd snapshots; drop "$@"; btrfs filesystem sync .', ids);
    this.snapshots = this.snapshots.filter((id) => !ids.includes(id));
  }

  /** What the snapshots hold beyond `current`, and what each holds alone, as far as the time allows. May overlap. */
  async usage(current: string | undefined, timeoutMs: number): Promise<Usage> {
    const folders = [
      ...(current === undefined ? [] : [current]),
      '.',
      ...this.snapshots.map((id) => `snapshots/${id}`),
    ];
    const output = await runAsRoot(this.#script(USAGE, [String(timeoutMs / 1_000), ...folders]));
    const rows = [...output.matchAll(/^ *\d+ +(\d+) +(\d+) +(\S+)$/gm)].map(([, exclusive, shared, path = '']) => ({
      path,
      exclusive: Number(exclusive),
      total: Number(exclusive) + Number(shared),
    }));
    const all = rows.find(({ path }) => path === '.')?.total;
    const inUse = current === undefined ? 0 : rows.find(({ path }) => path === current)?.total;
    const snapshots = rows.filter(({ path }) => path.startsWith('snapshots/'));
    return {
      bytes: all === undefined || inUse === undefined ? null : Math.max(0, all - inUse),
      exclusiveBytes: Object.fromEntries(snapshots.map(({ path, exclusive }) => [basename(path), exclusive])),
    };
  }

  send(id: string, parent: string | undefined): AsyncIterable<Uint8Array> {
    const words = parent === undefined ? [id] : ['-p', parent, id];
    return joinIntoBlocks(streamAsRoot(this.#script('cd snapshots; exec btrfs send -q "$@"', words)));
  }

  /** The snapshot counts, and replaces one with the same ID, only if the stream has ended in order and `confirm` does not throw. */
  async receive(
    id: string,
    input: AsyncIterable<Uint8Array>,
    confirm: () => void,
    needed: readonly (string | null)[],
  ): Promise<void> {
    const earlier = this.snapshots.filter((other) => other !== id);
    const kept = [...earlier, id];
    const surplus = this.#surplus(kept, [...needed, id]);
    const { mounts } = this.#pool;
    this.#loadedFrom = undefined; // after a failure, loading deletes what was received
    if (this.snapshots.includes(id)) await this.#change(SET_ASIDE, [id]);
    const words = ['earlier:', ...earlier];
    const lists: string[] = [];
    while (words.length > 0) lists.push(words.splice(0, IDS_PER_LINK).join(' '));
    await runAsRoot({ ...this.#script(RECEIVE, [id, ...lists]), input, confinedTo: POOL });
    confirm();
    const remaining = kept.filter((other) => !surplus.includes(other));
    await this.#change(COMMIT, [id, ...remaining]);
    this.snapshots = remaining;
    this.#loadedFrom = mounts;
  }

  /** Makes the snapshot that `unreadable` reads, which thinning leaves alone. */
  async prepareCheck(path: string): Promise<void> {
    await this.#change('drop check; btrfs subvolume snapshot -r "$1" check >/dev/null', [path]);
  }

  /** May overlap other calls. Paths begin with `./`. */
  async unreadable(files: readonly string[]): Promise<readonly string[]> {
    return (await runAsRoot(this.#script(READ, files))).split('\0').filter(Boolean);
  }

  async remove(): Promise<void> {
    await this.#pool.open();
    await this.#change('drop snapshots/* live-* replaced-* check clone; rm -rf "$PWD"', []);
  }

  #surplus(ids: readonly string[], needed: SnapshotRequest['needed']): readonly string[] {
    const { retention, marked } = this.#policy();
    return surplusSnapshots(ids, [...needed, ...marked], retention);
  }

  #lastOf(epoch: number): string | undefined {
    return newestOf(historyOf(this.snapshots).flatMap((each) => (each.epoch === epoch ? [each.id] : [])))?.id;
  }

  /** After a failure, the lists may be wrong until the next `load`. */
  #change(script: string, words: readonly string[]): Promise<string> {
    return runAsRoot(this.#script(script, words)).catch((error: unknown) => {
      this.#loadedFrom = undefined;
      throw error;
    });
  }

  #script(script: string, words: readonly string[]): RootScript {
    return { script: PRELUDE + script, words: [this.#path, ...words] };
  }
}
