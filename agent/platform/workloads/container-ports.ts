/**
 * Podman 4 and 5 reserve a published port with a listening socket, on which conmon never accepts. A connection that
 * arrives before the port is translated, or that Podman does not translate, would wait in that socket's backlog for
 * good. These rules refuse it. A translated connection goes to the container, and never reaches the input hook. Pure.
 */
import { isIPv6 } from 'node:net';
import { shellVariables } from './container-arguments.ts';
import type { ContainerSpec } from './container-spec.ts';

/** Returns the shell variable that `guard_ports` in shell/routes.sh reads. */
export function portGuardVariables({ ports = [], network }: ContainerSpec): string {
  const rules = ports.flatMap(({ host, count = 1, protocol, address = '0.0.0.0' }) => {
    if (protocol === 'udp' || host === undefined || network !== undefined) return [];
    const range = count === 1 ? String(host) : `${String(host)}-${String(host + count - 1)}`;
    return `${destinationOf(address)} tcp dport ${range} ct state new reject with tcp reset`;
  });
  return shellVariables({ PORT_GUARDS: rules.join('\n') });
}

function destinationOf(address: string): string {
  if (address === '0.0.0.0') return 'meta nfproto ipv4';
  if (address === '::') return 'meta nfproto ipv6';
  return `${isIPv6(address) ? 'ip6' : 'ip'} daddr ${address}`;
}
