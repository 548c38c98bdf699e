/**
 * Tracks who was given a shared credential. Every holder knows it, so it is refused once any holder has lost their
 * rights.
 */
import type { Author } from './author.ts';
import type { Authority } from './authority.ts';
import type { Principal } from '../contract/principal.ts';

/** Returns why a shared credential must be refused (one of its holders has lost their rights), or null. */
export function endOfHolders(
  authority: Pick<Authority, 'rightsOf'>,
  holders: readonly Author[],
  subject: string,
): string | null {
  for (const holder of holders) {
    const { role, ended } = authority.rightsOf(holder, subject);
    if (role === null || role === 'viewer') return ended ?? `${holder.name} is now a viewer`;
  }
  return null;
}

/** Adds the principal to the holders of a credential. Returns the same list if the principal is already on it. */
export function withHolder(
  authority: Pick<Authority, 'sign'>,
  holders: readonly Author[],
  principal: Principal,
  subject: string,
): readonly Author[] {
  const isListed = holders.some(
    ({ key, node }) => key === principal.key && (key !== undefined || node === principal.node),
  );
  return isListed ? holders : [...holders, authority.sign(principal, subject)];
}
