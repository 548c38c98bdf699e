/**
 * HB0 and HB1. A soft binding detects a disk or card copied into another machine. It protects no secret, because anyone with the machine can read its anchor.
 * Pure.
 */
import { bytesEqual, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { HardwareBinding } from '#mesh/hcth/hardware-binding.ts';
import type { HardwareRecord } from '#agent/lib/facts/facts.ts';
import { type Anchor, anchorsOf } from './binding-facts.ts';
import type { Unavailable } from './unavailable.ts';

/** HB0: bound to nothing. */
export const noBinding: HardwareBinding = {
  kind: 'none',
  digest: new Uint8Array(32),
  secret: new Uint8Array(32),
  facts: new Map(),
};

/**
 * Returns the soft binding (HB1) to one of the machine's hardware identifiers, or why there is none. `digest` is the
 * digest of an existing identity's binding, whose identifier is preferred.
 */
export function softBinding(
  crypto: CryptoPort,
  record: HardwareRecord,
  digest?: Uint8Array,
): HardwareBinding | Unavailable {
  const bindings = anchorsOf(record).map((anchor) => boundTo(crypto, anchor));
  const existing = digest && bindings.find((binding) => bytesEqual(binding.digest, digest));
  const unavailable = 'the machine has no serial number, no permanent network address and no disk identifier';
  return existing ?? bindings[0] ?? { unavailable };
}

function boundTo(crypto: CryptoPort, [name, value]: Anchor): HardwareBinding {
  const text = `${name}\0${value}\n`;
  return {
    kind: 'soft',
    digest: crypto.sha256(utf8('robonet:hw:soft\0'), utf8(text)),
    secret: crypto.sha256(utf8('robonet:hw:soft secret\0'), utf8(text)),
    facts: new Map([[name, value]]),
  };
}
