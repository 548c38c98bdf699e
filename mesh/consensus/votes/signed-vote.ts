/**
 * Votes are signed statements, so two votes in one term and incarnation prove a double vote. The caller owns the statement log and signs; `hcth/vote.ts`
 * defines the signed content.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { type SignedObject, verifyObject } from '#mesh/hcth/signed-object.ts';
import { decodeStatement } from '#mesh/hcth/statement-log.ts';
import { decodeVote, type Vote } from '#mesh/hcth/vote.ts';
import type { ServerId } from '../config/configuration.ts';

/** A vote with its voter, incarnation and signed bytes. */
export interface SignedVote extends Vote {
  readonly voter: ServerId;
  readonly incarnation: number;
  /** The boot nonce. A restored disk repeats an incarnation, but never a nonce. */
  readonly nonce: Uint8Array;
  readonly object: SignedObject;
}

/** Signs and verifies votes for the Raft machine, using the nodes' statement logs. */
export interface VotePort {
  /** Signs a vote and appends it to this node's statement log. It becomes durable with the current step's write. */
  sign(vote: Vote): SignedObject;
  /**
   * Verifies and decodes a voter's signed vote. Returns `undefined` if the object is not a vote, is for another mesh,
   * or is not signed by that voter.
   */
  open(voter: ServerId, object: SignedObject): SignedVote | undefined;
}

/** Verifies a signed vote with the voter's public key and decodes it; see {@link VotePort.open}. */
export function openVote(
  crypto: CryptoPort,
  mesh: Uint8Array,
  key: Uint8Array,
  voter: ServerId,
  object: SignedObject,
): SignedVote | undefined {
  if (!verifyObject(crypto, key, LABELS.statement, object)) return undefined;
  const statement = decodeStatement(object.body);
  if (statement?.kind !== 'vote' || aidText(statement.aid) !== voter) return undefined;
  const vote = decodeVote(statement.body);
  if (vote === undefined || !bytesEqual(vote.mesh, mesh)) return undefined;
  const { term, candidate } = vote;
  return { voter, incarnation: statement.incarnation, nonce: statement.nonce, term, candidate, object };
}
