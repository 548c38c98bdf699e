/** How a node that was cut off recognizes an admin device that was paired meanwhile (C-82). Pure. */
import * as z from 'zod';
import { isSignatureOf } from '#agent/platform/operations/signature.ts';
import { request, signature, ticket } from '#agent/platform/operations/view.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';

export const PAIRING_KIND = 'ui.pair';
/** Between the device that signs a rejoin and an admin whom the returned node knows. */
export const PAIRINGS_MAX = 16;

/** The operation that paired a device, as an admin signed it. */
export const signedPairing = z.object({ ticket, request, signature });
export type SignedPairing = z.output<typeof signedPairing>;

const adminDevice = z.object({ name: z.string(), key: z.string(), role: z.literal('admin') });

/** What the returned node knows by itself. Keys are in hexadecimal. */
export interface OwnLog {
  readonly mesh: string;
  readonly operator: (key: string) => { readonly name: string; readonly role: string } | undefined;
  /** Also true after a revocation. */
  readonly wasPaired: (key: string) => boolean;
}

/** Undefined unless the key is an admin's. `pairings` has that of the key, then that of its signer, and so on. */
export function adminNameOf(key: string, pairings: readonly SignedPairing[], own: OwnLog): string | undefined {
  const known = own.operator(key);
  if (known !== undefined) return known.role === 'admin' ? known.name : undefined;
  // The signature of its pairing must not undo a revocation.
  if (own.wasPaired(key)) return undefined;
  const [pairing, ...earlier] = pairings;
  if (pairing?.request.kind !== PAIRING_KIND || pairing.ticket.mesh !== own.mesh) return undefined;
  const device = adminDevice.safeParse(pairing.request.input).data;
  if (device?.key !== formatPublicKey(Buffer.from(key, 'hex'))) return undefined;
  if (!isSignatureOf(pairing.signature, pairing.ticket, pairing.request)) return undefined;
  return adminNameOf(pairing.signature.key, earlier, own) === undefined ? undefined : device.name;
}
