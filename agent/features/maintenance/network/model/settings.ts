/** Completes a requested change with a node's present settings, and refuses what cannot work. Pure. */
import { isInSubnet, isSubnetEdge } from '#core/terminal/address.ts';
import type { Fault } from '#core/errors/fault.ts';
import { wifiSchema } from '#provisioner/seed/wifi.ts';
import { UNMANAGED } from './describe.ts';
import { refusal } from './errors.ts';
import { NETWORK_LIMITS } from './limits.ts';
import type { Change, NetworkState } from './schemas.ts';

export interface FixedAddress {
  /** The IPv4 address with its prefix length, such as `192.168.1.20/24`. */
  readonly address: string;
  readonly gateway: string | null;
  readonly dns: readonly string[];
}

export interface AddressSetting {
  readonly kind: 'address';
  readonly interface: string;
  /** The fixed address to set, or null for DHCP. */
  readonly fixed: FixedAddress | null;
}

export interface WifiSetting {
  readonly kind: 'add-wifi';
  readonly network: string;
  readonly country: string;
  /** The Wi-Fi password. Undefined for an open network. */
  readonly password: string | undefined;
  readonly security: 'auto' | 'wpa3';
  readonly isFallback: boolean;
}

export type Setting = AddressSetting | WifiSetting | { readonly kind: 'remove-wifi'; readonly network: string };

const PREFIX_MIN = 8;
const PREFIX_MAX = 30;
const RESERVED = /^(?:0|127|169\.254|22[4-9]|2[3-5]\d)\./;

export const hostOf = (address: string): string => address.replace(/\/.*/, '');

/** Returns why a change cannot apply to this node, as a clause that follows its name. Undefined if it can apply. */
export function obstacleTo(change: Change, { manager, wifi }: NetworkState): string | undefined {
  if (manager === null) return UNMANAGED;
  if (change.kind === 'address') return undefined;
  if (wifi === null) return 'has no Wi-Fi that roboNet can set';
  const isUnknown = change.kind === 'remove-wifi' && !wifi.saved.includes(change.name);
  return isUnknown ? `has no Wi-Fi network "${change.name}"` : undefined;
}

export function settingOf(node: string, change: Change, state: NetworkState, password: string | undefined): Setting {
  const obstacle = obstacleTo(change, state);
  if (obstacle !== undefined) throw refusal(`${node} ${obstacle}`);
  if (change.kind === 'address') return addressSetting(node, change, state);
  if (change.kind === 'add-wifi') return wifiSetting(node, change, state, password);
  return { kind: change.kind, network: change.name };
}

const noPassword = (): Fault =>
  refusal('that is no Wi-Fi password', 'Give 8 to 63 characters, or a key of 64 hexadecimal digits.');

/**
 * Throws if the Wi-Fi password is invalid. This is the check of `settingOf`, for a client that does not send the
 * password with its request for a plan.
 */
export function checkPassword(password: string, security: unknown): void {
  const wifi = { country: 'DE', network: 'any', password, security: security === 'wpa3' ? 'wpa3' : 'auto' };
  if (!wifiSchema.safeParse(wifi).success) throw noPassword();
}

function wifiSetting(
  node: string,
  change: Change & { kind: 'add-wifi' },
  { wifi }: NetworkState,
  password: string | undefined,
): WifiSetting {
  const { kind, name: network, isFallback } = change;
  const country = change.country ?? wifi?.country ?? undefined;
  if (country === undefined)
    throw refusal(`${node} has no Wi-Fi country yet`, 'Give the country as a two-letter code, such as DE.');
  if ((change.security === 'open') !== (password === undefined))
    throw refusal('a Wi-Fi network has a password unless it is open', 'Give the password, or say that it is open.');
  const kept = wifi?.saved.filter((name) => isFallback || name !== network) ?? [];
  if (kept.length >= NETWORK_LIMITS.wifiNetworksMax)
    throw refusal(`${node} has ${kept.length} Wi-Fi networks already`, 'Remove one first.');
  const security = change.security === 'wpa3' ? 'wpa3' : 'auto';
  const { data } = wifiSchema.safeParse({ country, network, password, security });
  if (data === undefined) throw noPassword();
  return { kind, network, country: data.country, password, security, isFallback };
}

function addressSetting(node: string, change: Change & { kind: 'address' }, state: NetworkState): AddressSetting {
  const link = state.interfaces.find(({ name }) => name === (change.interface ?? name));
  if (link === undefined) throw refusal(`${node} has no interface ${change.interface ?? 'that roboNet can set'}`);
  const [present] = link.addresses;
  if (present === undefined && (link.isWireless || change.address === 'current'))
    throw refusal(`${link.name} of ${node} is not connected`);
  if (change.address === 'dhcp') {
    if (change.gateway !== undefined || change.dns !== undefined)
      throw refusal('DHCP also sets the gateway and the name servers', 'Leave them out, or give a fixed address.');
    return { kind: 'address', interface: link.name, fixed: null };
  }
  const wanted = change.address === 'current' ? (present ?? '') : change.address;
  const prefix = wanted.split('/')[1] ?? present?.split('/')[1] ?? '24';
  const address = `${hostOf(wanted)}/${prefix}`;
  const gateway = change.gateway ?? link.gateway;
  checkSubnet(address, Number(prefix), gateway);
  const dns = change.dns ?? (state.dns.length > 0 || gateway === null ? state.dns : [gateway]);
  return { kind: 'address', interface: link.name, fixed: { address, gateway, dns } };
}

function checkSubnet(address: string, prefix: number, gateway: string | null): void {
  if (prefix < PREFIX_MIN || prefix > PREFIX_MAX || isSubnetEdge(hostOf(address), address) || RESERVED.test(address))
    throw refusal(
      `${address} cannot be the address of a node`,
      'Give a free address of the LAN, as in 192.168.1.20/24.',
    );
  if (gateway === null) return;
  if (gateway === hostOf(address)) throw refusal(`${gateway} is the gateway`, 'Give a free address of the LAN.');
  if (!isInSubnet(gateway, address))
    throw refusal(`the gateway ${gateway} is outside ${address}`, 'Check the address, or also give its gateway.');
}

/** Describes a setting in words that complete "Would …". */
export function describeSetting(node: string, setting: Setting): string {
  if (setting.kind === 'remove-wifi') return `remove the Wi-Fi network "${setting.network}" from ${node}`;
  if (setting.kind === 'add-wifi')
    return setting.isFallback
      ? `store the Wi-Fi network "${setting.network}" on ${node} as a fallback, without testing it`
      : `add the Wi-Fi network "${setting.network}" to ${node}, and connect to it if it is in range`;
  if (setting.fixed === null) return `let ${setting.interface} of ${node} get its address by DHCP`;
  const { address, gateway, dns } = setting.fixed;
  const route = `gateway: ${gateway ?? 'none'}; DNS: ${dns.join(', ') || 'none'}`;
  return `give ${setting.interface} of ${node} the fixed address ${address} (${route})`;
}
