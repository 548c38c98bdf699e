/**
 * Transactions that need approval. A high-risk request is too small to hold a transaction, so the requester stages the
 * transaction under a lease, and the request names it by digest. Every node applies the transaction when the
 * certificate commits; a leader alone cannot apply it.
 */
import { hex, textOf, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { decodeMutation, encodeMutation } from './codec.ts';
import type { StoreState } from './state.ts';
import type { Author, Outcome, Write } from './types.ts';
import { keyBytes } from './validate.ts';

type Hash = Pick<CryptoPort, 'sha256'>;

const APPROVED: Author = { id: '', trusted: true, voter: true, approved: true };
const SUMMARY_BYTES_MAX = 200;

/** Returns the key under which a transaction is staged while it waits for approval. */
export const stagedKey = (id: string): string => `store/staged/${id}`;
const outcomeKey = (id: string): string => `store/approved/${id}`;

/** Returns the arguments of a `store-write` request: a summary for the approver, the staging id and the digest. */
export function approvalWords(crypto: Hash, id: string, staged: Uint8Array): readonly string[] {
  const mutation = decodeMutation(staged);
  const writes = mutation?.kind === 'transaction' ? mutation.writes : [];
  const whole = `${writes.length > 1 ? `${writes.length} writes: ` : ''}${writes.map(describeWrite).join(', ')}`;
  const shown = Array.from(whole).slice(0, SUMMARY_BYTES_MAX);
  while (keyBytes(shown.join('')) > SUMMARY_BYTES_MAX) shown.pop();
  return [shown.join('') === whole ? whole : `${shown.join('')}...`, id, hex(crypto.sha256(staged))];
}

/** The writes that a request would apply; undefined unless `staged` is exactly what its `words` name. */
export function stagedWrites(
  crypto: Hash,
  words: readonly string[],
  staged: Uint8Array | undefined,
): readonly Write[] | undefined {
  const mutation = staged !== undefined && isNamedBy(crypto, words, staged) ? decodeMutation(staged) : undefined;
  return mutation?.kind === 'transaction' ? mutation.writes : undefined;
}

function isNamedBy(crypto: Hash, words: readonly string[], staged: Uint8Array): boolean {
  return approvalWords(crypto, words[1] ?? '', staged).every((word, index) => word === words[index]);
}

export function describeWrite(write: Write): string {
  if (write.kind === 'rule')
    return `rule ${write.prefix} writers=${write.writers} quota=${write.quotaBytes ?? 'default'}`;
  return `${write.kind} ${write.kind === 'delete-prefix' ? write.prefix : write.key}`;
}

/** Applies the staged transaction of a certified request, if it is still exactly what was approved, and records the outcome. */
export function applyApproved(crypto: Hash, state: StoreState, words: readonly string[]): void {
  const [, id = ''] = words;
  const staged = state.get(stagedKey(id));
  if (staged === undefined || !isNamedBy(crypto, words, staged.value)) return;
  const write = (only: Write): void => {
    const bytes = encodeMutation({ kind: 'transaction', writes: [only] });
    if (bytes instanceof Uint8Array) state.apply(bytes, APPROVED);
  };
  write({ kind: 'delete', key: staged.key });
  const outcome = state.apply(staged.value, APPROVED);
  // Record an error's code without its text, whose wording may differ between versions.
  const recorded = 'code' in outcome ? [outcome.code] : [outcome.succeeded, outcome.revision, outcome.deleted];
  write({ kind: 'put', key: outcomeKey(id), value: utf8(JSON.stringify(recorded)), lease: staged.lease });
}

/** The outcome of a staged transaction; undefined if it has not been applied. */
export function approvedOutcome(state: StoreState, id: string): Outcome | undefined {
  const entry = state.get(outcomeKey(id));
  if (entry === undefined) return undefined;
  const [first, revision, deleted] = JSON.parse(textOf(entry.value) ?? '') as [
    boolean | Extract<Outcome, { code: unknown }>['code'],
    number,
    number,
  ];
  return typeof first === 'boolean'
    ? { succeeded: first, revision, deleted }
    : { code: first, text: 'the transaction was approved, but the store refused it' };
}
