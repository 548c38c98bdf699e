/** How a node that was cut off recognizes an admin device that was paired meanwhile (C-82). Pure. */
import * as z from 'zod';
import { isSignatureOf } from '#agent/platform/operations/signature.ts';
import { request, signature, ticket } from '#agent/platform/operations/view.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';

export const PAIRING_KIND = 'ui.pair';
/** The most pairings in the chain from the browser that signs a rejoin to an admin in the returned node's own log. */
export const PAIRINGS_MAX = 16;

/** The operation that paired a device, as an admin signed it. */
export const signedPairing = z.object({ ticket, request, signature });
export type SignedPairing = z.output<typeof signedPairing>;

const adminDevice = z.object({ name: z.string(), key: z.string(), role: z.literal('admin') });

/** What the returned node's own mesh log records about operators. Keys are in hexadecimal. */
export interface OwnLog {
  readonly mesh: string;
  readonly operator: (key: string) => { readonly name: string; readonly role: string } | undefined;
  /** Whether a browser with this key was ever paired, even if it has been revoked since. */
  readonly wasPaired: (key: string) => boolean;
}

/**
 * Returns the admin's name if the key belongs to an admin, and otherwise undefined. `pairings` holds the key's own
 * pairing, then the pairing of its signer, and so on.
 */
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
