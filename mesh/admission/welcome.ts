/**
 * Verifies a WELCOME on the joining machine. The genesis must be that of the expected mesh, and the membership record must name this machine and be signed by a
 * voter of that mesh. A matching name or address is not enough. The caller stores the result.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import { type Aid, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import { type Mesh, verifyGenesis } from './genesis.ts';
import {
  genesisVoterKeys,
  type MembershipRecord,
  type VoterKeys,
  verifyMembershipRecord,
} from './membership-record.ts';

/** What a joining machine expects of the mesh, against which it checks the WELCOME. */
export interface Expectation {
  readonly self: Established;
  /** The expected mesh id, from an invitation or typed in full. Null if only a mesh tag or nothing was given. */
  readonly meshId: Uint8Array | null;
  /** The expected mesh tag, as sent in HELLO; null or zeros for any mesh. */
  readonly meshTag: Uint8Array | null;
  /**
   * The pinned identities, one of which must be a founder or the sender of the WELCOME. Empty for trust on first use.
   */
  readonly pins: readonly Aid[];
  /**
   * The member that sent the WELCOME. Its key log is needed if it is a founder that has rotated its key, because the
   * genesis then lacks the key that signed the record.
   */
  readonly host: Established | null;
  /**
   * Whether `host` has shown that it may admit machines: it knows the invitation's secret, or a user named it. Its
   * signature then counts even if it is not a founder.
   */
  readonly hostVotes?: boolean;
}

/**
 * The verified mesh and membership record, or a refusal. After a refusal, the caller stores nothing and closes the
 * connection.
 */
export type WelcomeVerdict =
  | {
      readonly kind: 'welcome';
      readonly mesh: Mesh;
      readonly record: MembershipRecord;
      readonly recordBytes: Uint8Array;
    }
  | {
      readonly kind: 'refuse';
      readonly code: Extract<RefusalCode, 'MESH_MISMATCH' | 'IDENTITY_BAD'>;
      readonly why: string;
    };

/** Verifies the genesis and the membership record of a WELCOME against the expected mesh. */
export function verifyMembership(
  crypto: CryptoPort,
  genesis: Uint8Array,
  record: Uint8Array,
  expected: Expectation,
): WelcomeVerdict {
  const refuse = (code: 'MESH_MISMATCH' | 'IDENTITY_BAD', why: string): WelcomeVerdict => ({
    kind: 'refuse',
    code,
    why,
  });
  const { self, meshId, meshTag, pins, host, hostVotes = false } = expected;
  const birth = verifyGenesis(crypto, genesis, meshId ?? undefined);
  if (birth.kind === 'bad') return refuse('MESH_MISMATCH', birth.why);
  const { mesh } = birth;
  if (meshTag !== null && meshTag.some((byte) => byte !== 0) && !bytesEqual(meshTag, mesh.tag))
    return refuse('MESH_MISMATCH', `the welcome is to mesh ${hex(mesh.tag)}, this machine looked for ${hex(meshTag)}`);
  const isPinned = ({ aid }: { readonly aid: Aid }): boolean => pins.some((pin) => bytesEqual(pin, aid));
  // The founders may have left. The invitation then pins the current voters, and one of them sends the welcome.
  if (pins.length > 0 && !mesh.founders.some(isPinned) && !(host !== null && isPinned(host)))
    return refuse(
      'MESH_MISMATCH',
      `none of the pinned identities (${pins.map(fingerprintOf).join(', ')}) founded mesh ${hex(mesh.tag)}, and none of them welcomes this machine`,
    );
  const verdict = verifyMembershipRecord(crypto, record, mesh.id, founderKeys(mesh, host, hostVotes));
  if (verdict.kind === 'bad') return refuse('IDENTITY_BAD', verdict.why);
  if (!bytesEqual(verdict.record.aid, self.aid))
    return refuse(
      'IDENTITY_BAD',
      `the membership record is that of ${fingerprintOf(verdict.record.aid)}, not of this machine`,
    );
  if (!self.digests.some((digest) => bytesEqual(digest, verdict.record.establishment)))
    return refuse('IDENTITY_BAD', 'the membership record names keys that this machine never had');
  return { kind: 'welcome', mesh, record: verdict.record, recordBytes: record.slice() };
}

/**
 * Returns the keys that may sign the membership record: the founders' keys from the genesis, and the current key of
 * `host` if it is a founder or may admit machines.
 */
function founderKeys(mesh: Mesh, host: Established | null, hostVotes: boolean): VoterKeys {
  const born = genesisVoterKeys(mesh);
  return (voter) =>
    host !== null && bytesEqual(host.aid, voter) && (hostVotes || born(voter) !== undefined)
      ? [host.signKey]
      : born(voter);
}
