/**
 * Recent changes, shared by all watchers of a node. A watcher is only a revision number, so a slow watcher costs no
 * memory.
 */
import { STORE_LIMITS as LIMITS } from './limits.ts';
import { partitionPoint } from '#core/collections/sorted-list.ts';
import type { AppliedChange } from './types.ts';

/**
 * The approximate heap cost of a change besides its key and value. Previous values are not counted: each belongs either
 * to an earlier change, or to the store as it was before the history began.
 */
const CHANGE_OVERHEAD_BYTES = 256;

const sizeOf = ({ key, entry }: AppliedChange): number =>
  key.length + (entry?.value.length ?? 0) + CHANGE_OVERHEAD_BYTES;

/**
 * The recent changes of the store, for watchers. The history is not replicated: after a restart or a snapshot it begins
 * at the snapshot's revision.
 */
export class History {
  #changes: AppliedChange[] = [];
  #bytes = 0;
  #floor: number;

  constructor(revision: number) {
    this.#floor = revision;
  }

  /** The revision after which every change is still available. */
  get floor(): number {
    return this.#floor;
  }

  add(change: AppliedChange): void {
    this.#changes.push(change);
    this.#bytes += sizeOf(change);
  }

  /** Drops the oldest changes, down to three quarters of the size limit, if the history exceeds that limit. */
  trim(): void {
    if (this.#bytes <= LIMITS.historyBytesMax) return;
    let count = 0;
    for (const change of this.#changes) {
      if (this.#bytes <= 0.75 * LIMITS.historyBytesMax && change.revision > this.#floor) break;
      this.#bytes -= sizeOf(change);
      this.#floor = change.revision;
      count += 1;
    }
    this.#changes = this.#changes.slice(count);
  }

  /** Whether nothing under the prefix has changed after a revision. */
  isQuiet(revision: number, prefix: string): boolean {
    for (let index = this.#indexAfter(revision); index < this.#changes.length; index += 1)
      if (this.#changes[index]?.key.startsWith(prefix) === true) return false;
    return revision >= this.#floor;
  }

  /** Changes under a prefix after a revision, oldest first; undefined if some may have been dropped. */
  after(revision: number, prefix: string): readonly AppliedChange[] | undefined {
    if (revision < this.#floor) return undefined;
    return this.#changes.slice(this.#indexAfter(revision)).filter(({ key }) => key.startsWith(prefix));
  }

  #indexAfter(revision: number): number {
    return partitionPoint(this.#changes, (change) => change.revision <= revision);
  }
}
