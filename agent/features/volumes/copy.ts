/**
 * This node's copy of a service's replicated volumes: `live-EPOCH` is the holder's subvolume with one folder for each volume,
 * `snapshots/` has read-only subvolumes, and a file in `partial/` marks one that is not complete.
 */
import { join } from 'node:path';
import { type RootScript, runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { POOL, type Pool } from './pool.ts';
import { historyOf, type Label, newestOf, nextSnapshotId, SNAPSHOT_ID, surplusSnapshots } from './snapshots.ts';

const PRELUDE = `mountpoint -q ${POOL} || { echo 'the file system of volumes is not mounted' >&2; exit 1; }
[ -d "$1/partial" ] || mkdir -p "$1/snapshots" "$1/partial"; cd "$1"; shift
drop() { for each; do [ ! -e "$each" ] || btrfs subvolume delete "$each" >/dev/null 2>&1 || rm -rf "$each"; done; }
field() { btrfs subvolume show "$1" | sed -n "s/^[[:space:]]*$2:[[:space:]]*//p"; }
`;

const LOAD = `for id in $(ls partial); do drop "snapshots/$id"; rm "partial/$id"; done; ls snapshots; ls`;

/** A subvolume's generation shows a change only after a sync. Arguments: live, the last snapshot or nothing, the new one, surplus ones. */
const SNAPSHOT = `if [ -n "$2" ]; then
  btrfs filesystem sync .; now=$(field "$1" Generation); then=$(field "snapshots/$2" 'Gen at creation')
  [ "\${now:?}" -gt "\${then:?}" ] || exit 0
fi
btrfs subvolume snapshot -r "$1" "snapshots/$3" >/dev/null; echo taken; shift 3; cd snapshots; drop "$@"`;

/** The stream chooses its own names, so whatever else it has made is deleted. Arguments: the new snapshot, then those to keep. */
const COMMIT = `[ ! -L "snapshots/$1" ] && [ "$(btrfs property get -ts "snapshots/$1" ro)" = ro=true ] || { echo 'the stream is incomplete' >&2; exit 1; }
for path in snapshots/* snapshots/.[!.]*; do case " $* " in *" \${path#snapshots/} "*) ;; *) [ -L "$path" ] && rm "$path" || drop "$path" ;; esac; done
rm "partial/$1"; btrfs filesystem sync .`;

/** Calls that change it must not overlap. */
export class Copy {
  snapshots: readonly string[] = [];
  /** The epochs in which this node was the holder, and whose subvolume it still has. */
  lives: readonly number[] = [];
  isLoaded = false;
  readonly #pool: Pool;
  readonly #path: string;

  constructor(pool: Pool, folderName: string) {
    this.#pool = pool;
    this.#path = join(POOL, folderName);
  }

  livePath(epoch: number): string {
    return join(this.#path, `live-${String(epoch)}`);
  }

  snapshotPath(id: string): string {
    return join(this.#path, 'snapshots', id);
  }

  async load(): Promise<void> {
    if (this.isLoaded) return;
    await this.#pool.open();
    const names = (await runAsRoot(this.#script(LOAD, []))).split('\n');
    this.snapshots = names.filter((name) => SNAPSHOT_ID.test(name));
    this.lives = names.flatMap((name) => (/^live-\d+$/.test(name) ? [Number(name.slice('live-'.length))] : []));
    this.isLoaded = true;
  }

  /** From a snapshot, or empty. */
  async createLive(epoch: number, base: string | null): Promise<void> {
    const create = base === null ? 'btrfs subvolume create "$1"' : 'btrfs subvolume snapshot "snapshots/$2" "$1"';
    await this.#change(`${create} >/dev/null; btrfs filesystem sync .`, [this.livePath(epoch), base ?? '']);
    this.lives = [...this.lives, epoch];
  }

  /** Takes one if there are changes or a label, and thins the others, except those `needed`. Returns the newest. */
  async snapshot(epoch: number, wall: number, needed: readonly (string | null | undefined)[], label?: Label): Promise<string> {
    const last = label === undefined ? this.#lastOf(epoch) : undefined;
    const id = nextSnapshotId(this.snapshots, epoch, wall, label);
    const surplus = surplusSnapshots([...this.snapshots, id], [...needed, id]);
    if ((await this.#change(SNAPSHOT, [this.livePath(epoch), last ?? '', id, ...surplus])) === '') return last ?? id;
    this.snapshots = [...this.snapshots.filter((other) => !surplus.includes(other)), id];
    return id;
  }

  /** Deletes the subvolume of a past epoch. Unless it equals the snapshot `passedOn`, it is kept as a snapshot, which is returned. */
  async retire(epoch: number, passedOn: readonly (string | null)[], wall: number): Promise<string | undefined> {
    const last = this.#lastOf(epoch);
    const id = nextSnapshotId(this.snapshots, epoch, wall, 'unreplicated');
    const isKept = (await this.#change(SNAPSHOT, [this.livePath(epoch), last !== undefined && passedOn.includes(last) ? last : '', id])) !== '';
    if (isKept) this.snapshots = [...this.snapshots, id];
    await this.#change('drop "$1"', [this.livePath(epoch)]);
    this.lives = this.lives.filter((other) => other !== epoch);
    return isKept ? id : undefined;
  }

  send(id: string, parent: string | undefined): AsyncIterable<Uint8Array> {
    return streamAsRoot(this.#script('cd snapshots; exec btrfs send -q "$@"', parent === undefined ? [id] : ['-p', parent, id]));
  }

  /** The snapshot counts only if the stream has ended in order and `confirm` does not throw. */
  async receive(id: string, input: AsyncIterable<Uint8Array>, confirm: () => void, needed: readonly (string | null)[]): Promise<void> {
    const kept = [...this.snapshots, id];
    const surplus = surplusSnapshots(kept, [...needed, id]);
    this.isLoaded = false; // after a failure, loading deletes what was received
    await runAsRoot({ ...this.#script(': >"partial/$1"; exec btrfs receive -q -e --chroot snapshots', [id]), input, confinedTo: POOL });
    confirm();
    const remaining = kept.filter((other) => !surplus.includes(other));
    await this.#change(COMMIT, [id, ...remaining]);
    this.snapshots = remaining;
    this.isLoaded = true;
  }

  /** The names of the volumes in a snapshot. */
  async volumesIn(id: string): Promise<readonly string[]> {
    return (await runAsRoot(this.#script('ls "snapshots/$1"', [id]))).split('\n');
  }

  async remove(): Promise<void> {
    await this.#pool.open();
    await this.#change('drop snapshots/* live-*; rm -rf "$PWD"', []);
  }

  #lastOf(epoch: number): string | undefined {
    return newestOf(historyOf(this.snapshots).flatMap((each) => (each.epoch === epoch ? [each.id] : [])))?.id;
  }

  /** After a failure, the lists may be wrong until the next `load`. */
  #change(script: string, words: readonly string[]): Promise<string> {
    return runAsRoot(this.#script(script, words)).catch((error: unknown) => {
      this.isLoaded = false;
      throw error;
    });
  }

  #script(script: string, words: readonly string[]): RootScript {
    return { script: PRELUDE + script, words: [this.#path, ...words] };
  }
}
