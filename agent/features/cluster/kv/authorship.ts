/** Says which operator asked for a change of values. The store itself knows only the member that sent it. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { KV_OPERATOR_KEY as KEY } from '#agent/platform/store/store-quotas.ts';
import { isFault } from '#core/errors/fault.ts';
import { OPERATOR_NAME } from '#mesh/approvals/operators.ts';
import type { Store } from '#mesh/driver/store/store.ts';
import { type Committed, STORE_ERRORS, type Transaction } from '#mesh/store/types.ts';

export interface Requester {
  readonly name: string;
  /** False if the signature was missing or had expired when this node saw it. */
  readonly isVerified: boolean;
}

export async function transactAs(
  store: Store,
  { kind, name, proof = '' }: Principal,
  transaction: Transaction,
): Promise<Committed> {
  if (kind !== 'operator' || transaction.dryRun === true) return store.transact(transaction);
  try {
    return await store.transact({
      ...transaction,
      writes: [...transaction.writes, { kind: 'put', key: KEY, value: Buffer.from(`${name} ${proof}`) }],
    });
  } catch (error) {
    // Deletions must work even if the whole store is full, which agents without quotas can cause.
    if (!isFault(error, STORE_ERRORS.quota) || transaction.writes.some((write) => write.kind === 'put')) throw error;
    return store.transact(transaction);
  }
}

/** The operators of the transactions after a revision, by revision. */
export function requestersAfter({ store, authority }: Platform, after: number): Map<number, Requester> {
  const requesters = new Map<number, Requester>();
  for (const { revision, writer, entry } of store.raw.recentChanges(KEY, after)) {
    const [name = '', ...proof] = new TextDecoder().decode(entry?.value).split(' ');
    if (!OPERATOR_NAME.test(name)) continue;
    const principal = authority.ofPeer(writer, proof.join(' '));
    requesters.set(revision, { name, isVerified: principal.kind === 'operator' && principal.name === name });
  }
  return requesters;
}
