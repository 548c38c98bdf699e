/**
 * A vote as a statement of the voter's statement log: whoever votes twice in one term of one
 * incarnation has signed the proof. Signing is the caller's, who owns the statement log; what is signed stands in `hcth/vote.ts`.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { type SignedObject, verifyObject } from '#mesh/hcth/signed-object.ts';
import { decodeStatement } from '#mesh/hcth/statement-log.ts';
import { decodeVote, type Vote } from '#mesh/hcth/vote.ts';
import type { ServerId } from '../config/configuration.ts';

/** A vote with who gave it, when it lived, and the bytes that prove it. */
export interface SignedVote extends Vote {
  readonly voter: ServerId;
  readonly incarnation: number;
  /** Of the same start as the incarnation: a disk that was put back gives out a number again, and never this. */
  readonly nonce: Uint8Array;
  readonly object: SignedObject;
}

/** What the machine needs of the statement log. */
export interface VotePort {
  /** The next statement of the own log. Durable with the write of the step that asked for it. */
  sign(vote: Vote): SignedObject;
  /** The vote in a statement of this voter; `undefined` where it is none, of another mesh, or not signed by the voter. */
  open(voter: ServerId, object: SignedObject): SignedVote | undefined;
}

/** Verify and decode; see {@link VotePort.open}. */
export function openVote(crypto: CryptoPort, mesh: Uint8Array, key: Uint8Array, voter: ServerId, object: SignedObject): SignedVote | undefined {
  if (!verifyObject(crypto, key, LABELS.statement, object)) return undefined;
  const statement = decodeStatement(object.body);
  if (statement?.kind !== 'vote' || aidText(statement.aid) !== voter) return undefined;
  const vote = decodeVote(statement.body);
  if (vote === undefined || !bytesEqual(vote.mesh, mesh)) return undefined;
  const { term, candidate } = vote;
  return { voter, incarnation: statement.incarnation, nonce: statement.nonce, term, candidate, object };
}
