/**
 * Records that a node signs for itself. A checksum detects card faults; the signature also detects edits by someone who has the disk but not the key. Peer
 * records are accepted only with this signature.
 */
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { RECORD_BYTES_MAX } from '#core/journal/limits.ts';
import { LABELS, labelled } from './labels.ts';
import { packObject, unpackObject } from './packed-object.ts';

/** Signs a record with this node's key, and returns it packed with the signature. */
export function sealRecord(crypto: CryptoPort, key: SignKey, record: Uint8Array): Uint8Array {
  return packObject({ body: record, sig: crypto.sign(key, labelled(LABELS.record), record) });
}

/** Returns the content of a signed record if any of these keys (newest last) signed it, and otherwise undefined. */
export function openSealedRecord(
  crypto: CryptoPort,
  keys: readonly Uint8Array[],
  sealed: Uint8Array,
): Uint8Array | undefined {
  const object = unpackObject(sealed, RECORD_BYTES_MAX);
  if (
    object === undefined ||
    !keys.toReversed().some((key) => crypto.verify(key, object.sig, labelled(LABELS.record), object.body))
  )
    return undefined;
  return object.body;
}
