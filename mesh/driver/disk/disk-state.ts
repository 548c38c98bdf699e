/** What a node does about a full or unwritable disk (P-14). */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { type Fault, isFaultAmong } from '#core/errors/fault.ts';
import type { Persist } from '#mesh/node/state/step.ts';

/**
 * How a node operates given the state of its disk. `full`: everything works, but the node does not lead if another
 * voter can. `paused`: it stays connected, but neither follows the log nor signs statements. `offline`: it serves its
 * stored state locally, and sends nothing to other nodes.
 */
export type DiskState =
  | { readonly mode: 'ok' | 'full' }
  | { readonly mode: 'paused' | 'offline'; readonly fault: Fault };

export function isWriteFault(error: unknown): error is Fault {
  return isFaultAmong(error, [ERROR_CODE.stateFileUnwritable, ERROR_CODE.diskDataCorrupted, ERROR_CODE.diskFull]);
}

/**
 * Holds records in memory while the disk cannot be written. It takes only records that promise nothing to another node,
 * and that a power cut may lose anyway.
 */
export class DeferredRecords {
  readonly #newest = new Map<string, Persist>();

  /**
   * Keeps the records for a later write. Returns false, and keeps none, if any of them must be durable before the node
   * continues.
   */
  add(records: readonly Persist[]): boolean {
    const keys = records.map(keyOf);
    if (keys.includes(undefined)) return false;
    for (const [index, record] of records.entries())
      if (keys[index] !== null) this.#newest.set(String(keys[index]), record);
    return true;
  }

  get records(): readonly Persist[] {
    return [...this.#newest.values()];
  }

  clear(): void {
    this.#newest.clear();
  }
}

/**
 * Returns the key under which a record is deferred, or undefined if it cannot be deferred. Returns null for a
 * background write of the log, which is dropped and never confirmed.
 */
function keyOf(record: Persist): string | null | undefined {
  if (record.kind === 'peer') return `peer ${record.key}`;
  if (record.kind === 'evidence') return `evidence ${record.name}`;
  if (record.kind === 'document' && (record.name === 'peer-cache' || record.name === 'split')) return record.name;
  return record.kind === 'ledger' && record.ticket !== undefined ? null : undefined;
}
