/** A device at another site can be reached only once it has joined, so a useless invitation must show before it leaves. */
import { parseToken } from '#mesh/admission/token.ts';
import { isLocalAddress, parseAddress } from '#mesh/membership/address-policy.ts';

/** Undefined if the invitation has a name or a public IPv4 address. Routers block a member's own IPv6 address. */
export function remoteInvitationWarning(invitation: string): string | undefined {
  const outcome = parseToken(invitation);
  if (outcome.kind !== 'token') return undefined;
  const hosts = outcome.token.peers.flatMap((peer) => parseAddress(peer, 0)?.host ?? []);
  if (hosts.some((host) => !isLocalAddress(host) && !host.includes(':'))) return undefined;
  return 'This invitation names no public address. To join from another site without a VPN, forward a port to a member, set public_addresses, and invite again.';
}
