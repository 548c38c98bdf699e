/** The voters that may approve at a given log entry, derived from the registry and the Raft configuration. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';

export interface VoterStanding {
  readonly aid: Aid;
  /** The current signing key. */
  readonly signKey: Uint8Array;
  /** Mesh score in ten-thousandths as the log has it; null where the log has none. */
  readonly score: number | null;
}

/** The same on every node that has applied the same entries. */
export interface Electorate {
  readonly meshId: Uint8Array;
  /** The mesh version; 1 if absent. */
  readonly version?: number;
  /** Current voters, without those that are barred or removed. Their number is N. */
  readonly voters: readonly VoterStanding[];
  readonly memberCount: number;
  /** A member's current key. Undefined for suspended members and non-members. */
  readonly keyOf: (aid: Aid) => Uint8Array | undefined;
  /** θ_eff in ten-thousandths: the lowest score at which a voter may approve. */
  readonly scoreMin: number;
}

export function voterOf(electorate: Electorate, aid: Aid): VoterStanding | undefined {
  return electorate.voters.find((voter) => bytesEqual(voter.aid, aid));
}
