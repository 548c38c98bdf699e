/** Applies the owner's policy to a new machine that `provision --watch` has found. */
import type { HostRow } from '#provisioner/discover/sighting.ts';

export const WATCH_POLICIES = ['never', 'ask', 'invited', 'prepared', 'known-vendor', 'all'] as const;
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
    // Only a login shows whether a machine is prepared.
    case 'prepared':
    case 'all':
      return { kind: 'adopt', invited: null };
    case 'ask':
      return { kind: 'ask' };
    case 'invited':
      return { kind: 'leave', why: 'it is not in the inventory' };
    case 'known-vendor':
      return isMadeBy(row, makers)
        ? { kind: 'adopt', invited: null }
        : { kind: 'leave', why: row.maker === null ? 'its vendor is unknown' : `it is made by ${row.maker}` };
  }
}

export const DEFAULT_MAKERS = ['Raspberry Pi'];

export function isMadeBy({ maker }: Pick<HostRow, 'maker'>, makers: readonly string[]): boolean {
  return makers.some((each) => maker?.toLowerCase().startsWith(each.toLowerCase()) === true);
}

/** Normalises a host name, so that `Attic.local` and `attic` compare equal. */
function bare(name: string): string {
  return name.toLowerCase().replace(/\.local\.?$/, '');
}
