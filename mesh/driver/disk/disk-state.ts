/** What a node does about a full or unwritable disk (P-14). */
import { type Fault, isFault } from '#core/errors/fault.ts';
import type { Persist } from '#mesh/node/state/step.ts';

/**
 * `full`: everything works, but the node does not lead if another voter can.
 * `paused`: it stays connected, but neither follows the log nor signs a statement.
 * `offline`: it shows what is on its disk and says nothing to other nodes.
 */
export type DiskState =
  | { readonly mode: 'ok' | 'full' }
  | { readonly mode: 'paused' | 'offline'; readonly fault: Fault };

export function isWriteFault(error: unknown): error is Fault {
  return (['RN-MESH-102', 'RN-MESH-103', 'RN-MESH-106'] as const).some((code) => isFault(error, code));
}

/** Records that promise nothing to another node, and that a power cut may lose anyway. */
export class DeferredRecords {
  readonly #newest = new Map<string, Persist>();

  /** False if one of them must be durable before the node goes on. */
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

/** Null for a record that is dropped: a background write of the log, which is then never confirmed. */
function keyOf(record: Persist): string | null | undefined {
  if (record.kind === 'peer') return `peer ${record.key}`;
  if (record.kind === 'evidence') return `evidence ${record.name}`;
  if (record.kind === 'document' && (record.name === 'peer-cache' || record.name === 'split')) return record.name;
  return record.kind === 'ledger' && record.ticket !== undefined ? null : undefined;
}
