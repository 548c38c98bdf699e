/** The voters that may approve at a given log entry, derived from the registry and the Raft configuration. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';

export interface VoterStanding {
  readonly aid: Aid;
  /** The current signing key. */
  readonly signKey: Uint8Array;
  /** The voter's mesh-wide trust score in ten-thousandths; null if the log has none. */
  readonly score: number | null;
}

/**
 * The voters that may approve commands, and the members' keys. It is the same on every node that has applied the same
 * entries.
 */
export interface Electorate {
  readonly meshId: Uint8Array;
  /** The mesh version; 1 if absent. */
  readonly version?: number;
  /** The current voters, without banned or removed ones. Their number is the N of the quorum formula. */
  readonly voters: readonly VoterStanding[];
  readonly memberCount: number;
  /** A member's current key. Undefined for suspended members and non-members. */
  readonly keyOf: (aid: Aid) => Uint8Array | undefined;
  /** The lowest trust score, in ten-thousandths, at which a voter may approve (θ_eff in the protocol). */
  readonly scoreMin: number;
}

export function voterOf(electorate: Electorate, aid: Aid): VoterStanding | undefined {
  return electorate.voters.find((voter) => bytesEqual(voter.aid, aid));
}
