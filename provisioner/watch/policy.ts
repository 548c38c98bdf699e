/** Applies the owner's policy to a new machine that `provision --watch` has found. */
import type { HostRow } from '#provisioner/discover/sighting.ts';

export const WATCH_POLICIES = ['never', 'ask', 'invited', 'known-vendor', 'all'] as const;
export type WatchPolicy = (typeof WATCH_POLICIES)[number];

/** The policy, and the machines that it selects. */
export interface Welcome<Invited> {
  readonly policy: WatchPolicy;
  /** The vendors whose machines are provisioned under the policy `known-vendor`. */
  readonly makers: readonly string[];
  /** Machines that the owner has named, with how to log in to them. */
  readonly invited: readonly (Invited & { readonly host: string })[];
}

export type Decision<Invited> =
  | { readonly kind: 'adopt'; readonly invited: Invited | null }
  | { readonly kind: 'ask' }
  | { readonly kind: 'leave'; readonly why: string };

/**
 * Decides whether to provision a machine, ask the user, or skip it. A machine that the owner named is provisioned under
 * every policy but `never`.
 */
export function decide<Invited>(
  row: Pick<HostRow, 'name' | 'address' | 'addresses' | 'maker'>,
  { policy, makers, invited }: Welcome<Invited>,
): Decision<Invited> {
  if (policy === 'never') return { kind: 'leave', why: 'the policy is never' };
  const known = invited.find(
    ({ host }) =>
      row.addresses.includes(host) || host === row.address || (row.name !== null && bare(row.name) === bare(host)),
  );
  if (known !== undefined) return { kind: 'adopt', invited: known };
  switch (policy) {
    case 'all':
      return { kind: 'adopt', invited: null };
    case 'ask':
      return { kind: 'ask' };
    case 'invited':
      return { kind: 'leave', why: 'it is not in the inventory' };
    case 'known-vendor':
      return row.maker !== null &&
        makers.some((maker) => row.maker?.toLowerCase().startsWith(maker.toLowerCase()) === true)
        ? { kind: 'adopt', invited: null }
        : { kind: 'leave', why: row.maker === null ? 'its vendor is unknown' : `it is made by ${row.maker}` };
  }
}

export const DEFAULT_MAKERS = ['Raspberry Pi'];

/** Completes "The sudo password goes to …" for a watch that accepts new host keys, and so cannot tell machines apart. */
export function passwordRecipients(policy: string, makers: readonly string[]): string {
  if (policy === 'never') return 'no machine';
  if (policy === 'all') return 'every device on this LAN that accepts the SSH login';
  const named = 'a host that you have named';
  if (policy === 'known-vendor')
    return `any device on this LAN that has or fakes a MAC address of ${makers.join(' or ')}, or poses as ${named}`;
  return `any device on this LAN that takes the name or address of ${named}${policy === 'ask' ? ' or confirmed' : ''}`;
}

/** Normalises a host name, so that `Attic.local` and `attic` compare equal. */
function bare(name: string): string {
  return name.toLowerCase().replace(/\.local\.?$/, '');
}
