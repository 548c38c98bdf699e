/**
 * Encrypts and decrypts frames with a session's cipher. The first 20 header bytes are authenticated with the payload. The checksum detects only accidental
 * corruption.
 */
import { assert } from '#core/errors/assert.ts';
import { type Refused, refused } from '#mesh/wire/decoded.ts';
import { type Checksum, type Frame, type FrameFields, writeChecksum, writeHeader } from '#mesh/wire/header.ts';
import { HEADER_BYTES, HEADER_BYTES_COVERED, TAG_BYTES } from '#mesh/wire/limits.ts';
import { FLAG } from '#mesh/wire/message-type.ts';
import type { CipherState } from './cipher-state.ts';

export type Opened = { readonly kind: 'ok'; readonly plaintext: Uint8Array } | Refused;

/**
 * Encrypts a payload into a complete frame. The link's hash chain covers the frame's first 20 bytes and the plaintext.
 */
export function sealRecord(
  checksum: Checksum,
  cipher: CipherState,
  fields: FrameFields,
  plaintext: Uint8Array,
): Uint8Array {
  assert((fields.flags & FLAG.ENC) !== 0, 'records carry the flag ENC');
  const covered = new Uint8Array(HEADER_BYTES_COVERED);
  writeHeader(covered, fields, plaintext.length + TAG_BYTES);
  const frame = cipher.seal(covered, plaintext, HEADER_BYTES);
  frame.set(covered);
  writeChecksum(checksum, frame);
  return frame;
}

/** Decrypts a received frame. A failure is a fault of the link, and never lowers the trust in the peer. */
export function openRecord(cipher: CipherState, frame: Frame): Opened {
  if ((frame.flags & FLAG.ENC) === 0) return refused('AEAD_FAIL', 'a frame inside the session was not sealed');
  const plaintext = cipher.open(frame.covered, frame.payload);
  return plaintext === undefined
    ? refused('AEAD_FAIL', `record ${String(cipher.records)} does not open with the session's key`)
    : { kind: 'ok', plaintext };
}
