/**
 * The entry by which a member, the heir, becomes the only voter after a lost quorum (C-54). The heir may never have been a voter, so the entry carries its keys
 * and its membership record.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { type Established, verifyEstablishment } from '#mesh/hcth/establishment.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { readEvents } from './entries.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';

export const REPAIR_KIND = 'raft-repair';
/** The most voters of a mesh, which equals the most founders. */
const VOTERS_MAX = LIMITS.foundersMax;

export const REPAIR_REASON_CHARACTERS_MAX = 120;

export interface RepairRecord {
  readonly heir: Established;
  /** The membership record of the heir, the member that becomes the only voter. Empty for a founder. */
  readonly membership: Uint8Array;
  /** The voters before the repair. `lost` lists those that were unreachable. */
  readonly voters: readonly Aid[];
  readonly lost: readonly Aid[];
  readonly reason: string;
}

export function encodeRepair({ heir, membership, voters, lost, reason }: RepairRecord): Uint8Array {
  return encodeFields({
    e: heir.events.map(({ body, sig }) => ({ b: body, s: sig })),
    m: membership,
    v: [...voters],
    l: [...lost],
    r: reason,
  });
}

/** Decodes the body of a repair entry. Returns undefined if it is malformed or its keys are invalid. */
export function openRepair(crypto: CryptoPort, body: Uint8Array): RepairRecord | undefined {
  const fields = readFields(body);
  const events = readEvents(fields);
  const said = {
    membership: fields.blob('m', LIMITS.recordBytesMax),
    voters: fields.bytesList('v', 32, VOTERS_MAX),
    lost: fields.bytesList('l', 32, VOTERS_MAX),
    reason: fields.text('r', REPAIR_REASON_CHARACTERS_MAX),
  };
  const verdict = fields.sound ? verifyEstablishment(crypto, events) : undefined;
  return verdict?.kind === 'valid' ? { heir: verdict.established, ...said } : undefined;
}
