import type { Link, NetworkState } from './schemas.ts';

export const UNMANAGED = 'uses neither systemd-networkd nor NetworkManager';

export function addressText({ addresses, isFixed }: Link): string {
  return addresses.length === 0 ? 'not connected' : `${addresses.join(', ')} (${isFixed ? 'fixed' : 'DHCP'})`;
}

export function wifiText({ wifi }: NetworkState): string {
  const names = [...new Set(wifi?.saved)];
  return names.map((name) => (name === wifi?.connected ? `${name} (connected)` : name)).join(', ');
}
