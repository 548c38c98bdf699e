/** An admin's one signature for a whole operation. */
import { hash, randomUUID } from 'node:crypto';
import { hex } from '#core/bytes/bytes.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { delegationMessage, isDelegationBy } from '../authority/delegation.ts';
import { canonicalJson } from '../codec/canonical-json.ts';
import type { Delegation } from '../contract/principal.ts';
import type { OperationRequest, Signature, Ticket } from './view.ts';

export const digestOf = (json: unknown): string => hash('sha256', canonicalJson(json ?? null));

/**
 * Private data with a random salt. Every node can read its digest, and the salt prevents testing guesses of a password
 * against that digest.
 */
export interface Salted<Value> {
  readonly salt: string;
  readonly value: Value;
}

export const salted = <Value>(value: Value): Salted<Value> => ({ salt: randomUUID(), value });

export async function signOperation(signer: Signer, ticket: Ticket, request: OperationRequest): Promise<Signature> {
  const { id, mesh, created, nodes = [] } = ticket;
  const value = await signer.sign(delegationMessage(mesh, { id, created, digest: digestOfRequest(request), nodes }));
  return { id, key: hex(signer.publicKey), nodes, value: Buffer.from(value).toString('base64url') };
}

/** Whether the signature is valid for this ticket and request. The caller must check that the key is an admin's. */
export function isSignatureOf(signature: Signature, ticket: Ticket, request: OperationRequest): boolean {
  return isDelegationBy(signature.key, ticket.mesh, delegationOf(signature, ticket, request));
}

export function delegationOf(
  { nodes = [], value }: Signature,
  { id, created }: Ticket,
  request: OperationRequest,
): Delegation {
  return { id, created, digest: digestOfRequest(request), nodes, value };
}

function digestOfRequest({ kind, input, acceptLosses }: OperationRequest): string {
  return digestOf([kind, input ?? null, acceptLosses]);
}
