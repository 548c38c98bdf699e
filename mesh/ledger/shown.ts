/**
 * Proves a ledger change to a node that has no ledger. A change that needs approval is proved by its request and certificate, never by one voter's signature.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { decodeChange, type LedgerChange } from '#mesh/admission/entries.ts';
import { voterKeysOf } from '#mesh/admission/registry.ts';
import { APPROVAL_ENTRIES, neededForRequest } from '#mesh/approvals/apply.ts';
import { verifyCertificate } from '#mesh/approvals/certificate.ts';
import { decodeDecisions } from '#mesh/approvals/decision.ts';
import { decodeRequestEntry } from '#mesh/approvals/request.ts';
import { requestByDigest } from '#mesh/approvals/state.ts';
import { openEntry, verifyEntry } from '#mesh/consensus/entry-codec.ts';
import type { LogEntry, SealedEntry } from '#mesh/consensus/log.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { changeOf, governedAs } from './governed.ts';
import { electorateOf, type Ledger } from './ledger.ts';

/** The entries that prove the change at a log index, in order. */
export function entriesBehind(
  { approvals }: Ledger,
  entryAt: (index: number) => SealedEntry | undefined,
  index: number,
): readonly SignedObject[] {
  const decided = entryAt(index);
  if (decided === undefined) return [];
  const set = decided.entry.kind === APPROVAL_ENTRIES.commit ? decodeDecisions(decided.entry.body) : undefined;
  const request = set === undefined ? undefined : entryAt(requestByDigest(approvals, set.digest)?.index ?? 0);
  return [...(request === undefined ? [] : [request]), decided].map(({ bytes, signature }) => ({
    body: bytes,
    sig: signature,
  }));
}

/**
 * The change that the entries prove. Undefined if they lack the required approval, or are not signed with voters' current keys; a replaced key may be stolen
 * (H-42, A-40).
 */
export function decisionShown(
  crypto: CryptoPort,
  ledger: Ledger,
  shown: readonly SignedObject[],
): LedgerChange | undefined {
  const entries = shown.flatMap((object) => signedEntry(crypto, ledger, object) ?? []);
  const [first, second] = entries;
  if (first === undefined) return undefined;
  if (second === undefined) {
    const change = decodeChange(first.kind, first.body);
    return change !== undefined && (governedAs(change) === null || ledger.approvers.heard.size === 1)
      ? change
      : undefined;
  }
  const asked = decodeRequestEntry(crypto, first.body);
  const certificate = second.kind === APPROVAL_ENTRIES.commit ? decodeDecisions(second.body) : undefined;
  if (asked === undefined || certificate === undefined) return undefined;
  const electorate = electorateOf(ledger);
  const needed = neededForRequest(ledger.approvals, asked.order, electorate.voters.length);
  const { index, at } = second;
  const verdict = verifyCertificate({
    crypto,
    ...asked,
    certificate,
    electorate,
    needed,
    requestedAt: first.at,
    index,
    at,
  });
  return verdict.kind === 'approved' ? changeOf(asked.order) : undefined;
}

/** The change that the entries claim, without verifying signatures. */
export function decisionClaimed(crypto: CryptoPort, shown: readonly SignedObject[]): LedgerChange | undefined {
  const entry = shown[0] === undefined ? undefined : openEntry(crypto, shown[0].body, shown[0].sig)?.entry;
  const asked = entry?.kind === APPROVAL_ENTRIES.request ? decodeRequestEntry(crypto, entry.body) : undefined;
  if (asked !== undefined) return changeOf(asked.order);
  return entry === undefined ? undefined : decodeChange(entry.kind, entry.body);
}

function signedEntry(crypto: CryptoPort, { registry }: Ledger, { body, sig }: SignedObject): LogEntry | undefined {
  const sealed = openEntry(crypto, body, sig);
  const keys = sealed === undefined ? [] : (voterKeysOf(registry)(sealed.entry.voter) ?? []);
  return sealed !== undefined && keys.some((key) => verifyEntry(crypto, key, sealed)) ? sealed.entry : undefined;
}
