/** An admin's one signature for a whole operation. */
import { hash } from 'node:crypto';
import { concat, hex, utf8 } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import { canonicalJson } from '../codec/canonical-json.ts';
import type { OperationRequest, Signature, Ticket } from './view.ts';

export async function signOperation(signer: Signer, ticket: Ticket, request: OperationRequest): Promise<Signature> {
  const value = await signer.sign(messageOf(ticket, request));
  return { id: ticket.id, key: hex(signer.publicKey), value: Buffer.from(value).toString('base64url') };
}

/** The caller checks that the key is an admin's. */
export function isSignatureOf({ key, value }: Signature, ticket: Ticket, request: OperationRequest): boolean {
  const message = messageOf(ticket, request);
  return createNodeCrypto().verify(Buffer.from(key, 'hex'), Buffer.from(value, 'base64url'), message);
}

function messageOf({ mesh, id, created }: Ticket, { kind, input, acceptLosses }: OperationRequest): Uint8Array {
  const digest = hash('sha256', canonicalJson([kind, input ?? null, acceptLosses]));
  return concat(labelled('HCTH1:operation'), utf8(`${mesh} ${id} ${String(created)} ${digest}`));
}
