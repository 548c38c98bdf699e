/** Detects a stored membership that belongs to a previous identity, as a power cut between two writes can leave. Unreadable records are handled elsewhere. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { verifyGenesis } from '#mesh/admission/genesis.ts';
import { recordOwner } from '#mesh/admission/membership-record.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { decodeMessage } from '#mesh/wire/codec/messages.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';

/** The identity in a stored membership, if it is not `self`. */
export function foreignMembership(crypto: CryptoPort, self: Aid, document: Uint8Array | null): Aid | undefined {
  const decoded = document === null ? undefined : decodeMessage(MESSAGE_TYPE.WELCOME, document);
  if (decoded?.kind !== 'ok' || decoded.message.kind !== 'welcome') return undefined;
  const { message } = decoded;
  const verdict = verifyGenesis(crypto, message.genesis, message.meshId);
  if (verdict.kind === 'bad') return undefined;
  const { mesh } = verdict;
  if (mesh.founders.some(({ aid }) => bytesEqual(aid, self))) return undefined;
  if (message.record.length === 0) return mesh.founders[0]?.aid;
  // The signature is not checked: the voter may have rotated its key since, and the file is local.
  const owner = recordOwner(message.record);
  return owner === undefined || bytesEqual(owner, self) ? undefined : owner;
}
