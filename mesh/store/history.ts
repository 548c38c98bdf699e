/** Recent changes, shared by all watchers of a node. A watcher is only a revision number, so a slow one costs no memory. */
import { STORE_LIMITS as LIMITS } from './limits.ts';
import { partitionPoint } from '#core/collections/sorted-list.ts';
import type { AppliedChange } from './types.ts';

/** Approximate heap cost of a change besides its key and value. Previous values are not counted: those of no earlier change fit into one store. */
const CHANGE_OVERHEAD_BYTES = 256;

const sizeOf = ({ key, entry }: AppliedChange): number =>
  key.length + (entry?.value.length ?? 0) + CHANGE_OVERHEAD_BYTES;

/** Not replicated: after a restart or a snapshot it begins at the snapshot's revision. */
export class History {
  #changes: AppliedChange[] = [];
  #bytes = 0;
  #floor: number;

  constructor(revision: number) {
    this.#floor = revision;
  }

  /** Every change after this revision is available. */
  get floor(): number {
    return this.#floor;
  }

  add(change: AppliedChange): void {
    this.#changes.push(change);
    this.#bytes += sizeOf(change);
  }

  /** Over the limit, drops the oldest quarter. */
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
