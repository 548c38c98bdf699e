/** Records who requested a transaction. The store itself records only the node that sent it. */
import { isFault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { OPERATOR_NAME } from '#mesh/approvals/operators.ts';
import type { PendingWrite, Store } from '#mesh/driver/store/store.ts';
import { type Committed, STORE_ERRORS, type Transaction } from '#mesh/store/types.ts';
import type { Authority } from '../authority/authority.ts';
import type { Principal } from '../contract/principal.ts';
import { systemClock } from '../time/clock.ts';
import { KV_OPERATOR_KEY as KEY, type QuotaStore } from './store-quotas.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { requestingAs } from '#mesh/driver/requester.ts';
import { pack } from '../codec/payload.ts';

/** Recorded instead of an operator's name for a caller without a key, followed by the time. */
const WITHOUT_KEY = '-';

export interface Requester {
  /** The operator's name, or null for a caller without a key. */
  readonly name: string | null;
  /** False if the signature was missing or had expired when this node saw it. */
  readonly isVerified: boolean;
  /** When a caller without a key made the request, by the writing node's clock. */
  readonly at?: Millis;
}

/** Runs a transaction, and records the requester only if it is an operator, so that other writes cost nothing extra. */
export function transactAs(store: Store, by: Principal, transaction: Transaction): Promise<Committed> {
  return by.kind === 'operator' ? transactFor(store, by, transaction) : store.transact(transaction);
}

/**
 * Runs a transaction and records its requester: an operator, or a caller without a key. The agent's own work is not
 * recorded.
 */
export async function transactFor(store: Store, by: Principal, transaction: Transaction): Promise<Committed> {
  if (by.kind === 'agent' || transaction.dryRun === true) return store.transact(transaction);
  const requester = by.kind === 'operator' ? `${by.name} ${by.proof ?? ''}` : `${WITHOUT_KEY} ${systemClock.wall()}`;
  try {
    return await store.transact({
      ...transaction,
      writes: [...transaction.writes, { kind: 'put', key: KEY, value: Buffer.from(requester) }],
    });
  } catch (error) {
    // Deletions must work even if the whole store is full, which agents without quotas can cause.
    if (!isFault(error, STORE_ERRORS.quota) || transaction.writes.some((write) => write.kind === 'put')) throw error;
    return store.transact(transaction);
  }
}

/**
 * Requests approval of a transaction for a principal. A manager's request does not count as an approval; its session
 * token is published so that each voter can check the request.
 */
export async function requestFor(
  store: Store,
  by: Principal,
  transaction: Transaction,
  reason: string,
): Promise<PendingWrite> {
  const operator = by.key === undefined ? undefined : by.name;
  const pending = await requestingAs(operator, () => store.requestApproval(transaction, reason, by.isManager));
  if (by.isManager === true && by.proof !== undefined)
    await store.put(`ui/nodes/${by.node}/${pending.request}`, pack(by.proof), { ttlMs: APPROVAL_LIMITS.validityMs });
  return pending;
}

/** The requesters of the transactions after a revision, by revision. */
export function requestersAfter(
  { store, authority }: { readonly store: { readonly raw: QuotaStore }; readonly authority: Authority },
  after: number,
): Map<number, Requester> {
  const requesters = new Map<number, Requester>();
  for (const { revision, writer, entry } of store.raw.recentChanges(KEY, after)) {
    const [name = '', ...rest] = new TextDecoder().decode(entry?.value).split(' ');
    if (name === WITHOUT_KEY) requesters.set(revision, { name: null, isVerified: false, at: Number(rest[0]) });
    if (!OPERATOR_NAME.test(name)) continue;
    const principal = authority.ofPeer(writer, rest.join(' '));
    requesters.set(revision, { name, isVerified: principal.kind === 'operator' && principal.name === name });
  }
  return requesters;
}
