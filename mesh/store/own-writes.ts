/**
 * Decides what a remote device may write. The leader checks this before it appends an entry, not on apply, so that
 * every release applies the log alike.
 */
import { decodeMutation } from './codec.ts';
import { STORE_LIMITS as LIMITS } from './limits.ts';
import { chargeOf } from './rules.ts';
import type { StoreState } from './state.ts';
import type { Write } from './types.ts';

/** Returns why the remote device `id` may not make these mutations, or undefined if it may make all of them. */
export function refusalOfRemote(state: StoreState, id: string, encoded: readonly Uint8Array[]): string | undefined {
  const mutations = encoded.flatMap((bytes) => decodeMutation(bytes) ?? []);
  const writes = mutations.flatMap((mutation) => (mutation.kind === 'transaction' ? mutation.writes : []));
  if (!writes.every((write) => isOwn(write, id))) return 'a remote device can write only its own keys';

  const grants = mutations.filter(({ kind }) => kind === 'grant').length;
  if (grants > 0 && grants + leasesOf(state, id) > LIMITS.remoteLeasesMax)
    return `a remote device can hold ${LIMITS.remoteLeasesMax} leases`;

  const puts = writes.filter((write) => write.kind === 'put');
  if (puts.length === 0) return undefined;
  const stored = state.namespaces().flatMap((namespace) => state.list(`${namespace}nodes/${id}`));
  // Any transaction may fail its checks, so each key counts with its largest value.
  const charges = new Map<string, number>();
  for (const entry of [...stored, ...puts])
    charges.set(entry.key, Math.max(charges.get(entry.key) ?? 0, chargeOf(entry)));
  const bytes = [...charges.values()].reduce((sum, charge) => sum + charge, 0);
  return bytes > LIMITS.remoteBytesMax ? `a remote device can store ${LIMITS.remoteBytesMax} bytes` : undefined;
}

function isOwn(write: Write, id: string): boolean {
  if (write.kind === 'rule') return false;
  const path = write.kind === 'delete-prefix' ? write.prefix : `${write.key}/`;
  return path.startsWith(`/nodes/${id}/`, path.indexOf('/'));
}

function leasesOf(state: StoreState, id: string): number {
  return [...state.leases.values()].filter(({ holder }) => holder === id).length;
}
