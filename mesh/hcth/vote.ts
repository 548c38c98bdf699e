/**
 * The body of a `vote` statement: a voter supports only this candidate in this term and mesh. It is defined here because two conflicting votes in one
 * incarnation are a proof of equivocation.
 */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';

/** A vote in a Raft election: the candidate and the term. */
export interface Vote {
  readonly term: number;
  /** Text form of the candidate's identity. */
  readonly candidate: string;
}

/** Body of the statement `vote{mesh, term, candidate}`. */
export function encodeVote(mesh: Uint8Array, vote: Vote): Uint8Array {
  const writer = new RmpWriter(128);
  writer.arrayHead(3);
  writer.bin(mesh);
  writer.int(vote.term);
  writer.str(vote.candidate);
  return writer.copy();
}

/** Decodes a vote; undefined if malformed. */
export function decodeVote(body: Uint8Array): (Vote & { readonly mesh: Uint8Array }) | undefined {
  const reader = new RmpReader(body);
  if (reader.arrayHead() !== 3) return undefined;
  const mesh = reader.bin(32);
  const term = reader.uint();
  const candidate = reader.str(LIMITS.candidateBytesMax);
  return mesh === undefined || term === undefined || candidate === undefined || !reader.atEnd
    ? undefined
    : { mesh, term, candidate };
}
