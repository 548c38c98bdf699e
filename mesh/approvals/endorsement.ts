/** A signature that confirms or cancels one request. It covers the request's digest, and so its mesh, command, arguments and targets. */
import { bytesEqual, concat, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import { ADMIN_QUORUM } from './catalogue.ts';
import type { Electorate } from './electorate.ts';
import { adminCount, adminOf } from './operators.ts';
import { requestText } from './request.ts';
import { type Approvals, isPending, requestByDigest, type RequestState } from './state.ts';

const LABEL = labelled('HCTH1:endorse');

export interface Endorsement {
  readonly action: 'confirm' | 'cancel';
  readonly digest: Uint8Array;
  /** The signer's public key: an admin's or, for a cancellation, also that of the node that issued the request. */
  readonly key: Uint8Array;
  readonly signature: Uint8Array;
}

export function endorsementMessage(action: Endorsement['action'], digest: Uint8Array): Uint8Array {
  return concat(LABEL, digest, utf8(action));
}

export function signEndorsement(
  crypto: CryptoPort,
  key: SignKey,
  action: Endorsement['action'],
  digest: Uint8Array,
): Endorsement {
  return { action, digest, key: key.publicKey, signature: crypto.sign(key, endorsementMessage(action, digest)) };
}

export function encodeEndorsement({ action, digest, key, signature }: Endorsement): Uint8Array {
  const writer = new RmpWriter(160);
  writer.arrayHead(4);
  writer.str(action);
  writer.bin(digest);
  writer.bin(key);
  writer.bin(signature);
  return writer.copy();
}

export function decodeEndorsement(body: Uint8Array): Endorsement | undefined {
  const reader = new RmpReader(body);
  if (reader.arrayHead() !== 4) return undefined;
  const action = reader.str(16);
  const digest = reader.bin(32)?.slice();
  const key = reader.bin(32)?.slice();
  const signature = reader.bin(64)?.slice();
  if (
    (action !== 'confirm' && action !== 'cancel') ||
    digest === undefined ||
    key === undefined ||
    signature === undefined
  )
    return undefined;
  return reader.atEnd ? { action, digest, key, signature } : undefined;
}

/**
 * Applies a signed confirmation or cancellation. Returns the request's new state, or the reason why the endorsement is
 * invalid.
 */
export function endorse(
  crypto: CryptoPort,
  approvals: Approvals,
  electorate: Electorate,
  endorsement: Endorsement,
): RequestState | string {
  const { action, digest, key, signature } = endorsement;
  const state = requestByDigest(approvals, digest);
  if (state === undefined) return 'the request is unknown';
  const admin = adminOf(approvals.operators, key);
  const issuerKey = action === 'cancel' ? electorate.keyOf(state.request.initiator) : undefined;
  if (admin === undefined && (issuerKey === undefined || !bytesEqual(issuerKey, key)))
    return action === 'cancel'
      ? 'only an admin or the node that issued a request can cancel it'
      : 'the key does not belong to an admin of this mesh';
  if (!crypto.verify(key, signature, endorsementMessage(action, digest))) return 'the signature is invalid';
  const signer = { operator: admin?.name ?? null, key, signature };
  const id = requestText(state.request.id);
  if (action === 'cancel')
    return isPending(state)
      ? { ...state, phase: state.phase === 'open' ? 'vetoed' : 'stopped', cancellation: signer }
      : `request ${id} has already ended`;
  // Voters approve routine commands before the signature arrives. It is recorded anyway, so that the audit names the person.
  if (state.confirmations.some((earlier) => bytesEqual(earlier.key, key)))
    return `request ${id} already has this signature`;
  return { ...state, confirmations: [...state.confirmations, signer] };
}

/**
 * Returns how many admins must sign a command. The setting is capped at the number of admins, so that revoking an admin
 * locks nobody out.
 */
export function adminsNeeded({ quorums, operators }: Approvals): number {
  return Math.max(1, Math.min(quorums.get(ADMIN_QUORUM) ?? 1, adminCount(operators)));
}

/** The names of the current admins who signed the request. */
export function signersOf({ operators }: Approvals, { confirmations }: RequestState): readonly string[] {
  return confirmations.flatMap(({ key }) => adminOf(operators, key)?.name ?? []);
}

/** Returns the names of the admins who signed the request, joined by "and", or undefined while too few have signed. */
export function confirmedBy(approvals: Approvals, state: RequestState): string | undefined {
  const names = signersOf(approvals, state);
  return names.length >= adminsNeeded(approvals) ? names.join(' and ') : undefined;
}
