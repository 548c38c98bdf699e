/** An operation's signature as a definition keeps it, so that any node can check it after the operation's record is gone. */
import { concat, utf8 } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import type { Delegation } from '../contract/principal.ts';

/** Returns the bytes that an admin signs to authorize an operation. */
export function delegationMessage(mesh: string, { id, created, digest, nodes }: Omit<Delegation, 'value'>): Uint8Array {
  return concat(labelled('HCTH1:operation'), utf8([mesh, id, created, digest, ...nodes].join(' ')));
}

/** Whether `key` signed the delegation. The caller must check that the key is an admin's. */
export function isDelegationBy(key: string, mesh: string, delegation: Delegation): boolean {
  const signature = Buffer.from(delegation.value, 'base64url');
  return createNodeCrypto().verify(Buffer.from(key, 'hex'), signature, delegationMessage(mesh, delegation));
}
