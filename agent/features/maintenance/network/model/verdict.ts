/** Whether new settings work, compared with what worked before. Pure. */
import type { Probe } from './calls.ts';
import type { Setting } from './settings.ts';

export interface Reach extends Probe {
  /** The names of the nodes that respond. */
  readonly peers: readonly string[];
  /** The names of the remote devices that connect only through this node, and respond. */
  readonly devices?: readonly string[];
}

export interface Verdict {
  /**
   * Whether the new settings work. `untested` means that all works as before, but the new Wi-Fi network has not
   * appeared.
   */
  readonly kind: 'works' | 'untested' | 'fails';
  readonly text: string;
}

const works = (text: string): Verdict => ({ kind: 'works', text });
const fails = (text: string): Verdict => ({ kind: 'fails', text });

/**
 * Judges new settings by what the node reached before and after. `seen` has every Wi-Fi network that was in range
 * before or during the trial.
 */
export function verdictOf(setting: Setting, before: Reach, after: Reach, seen: ReadonlySet<string>): Verdict {
  const own = settingVerdict(setting, before, after, seen);
  if (own.kind === 'fails') return own;
  if (before.routed.length > 0 && after.routed.length === 0) return fails('no gateway answered');
  const lost = before.peers.filter((name) => !after.peers.includes(name));
  if (lost.length > 0) return fails(`it no longer reached ${lost.join(', ')}`);
  const cutOff = (before.devices ?? []).filter((name) => after.devices?.includes(name) !== true);
  if (cutOff.length > 0)
    return fails(`it cut off ${cutOff.join(', ')}; a forwarded port may still lead to its former address`);
  if (before.hasNameServer && !after.hasNameServer) return fails('no name server answered');
  return own;
}

/**
 * Judges the fallback from a fixed address to DHCP, which passes only if it finds another gateway. A node must not lose
 * its fixed address because its router was off.
 */
export function rescueVerdict(setting: Setting, before: Reach, after: Reach, seen: ReadonlySet<string>): Verdict {
  const known = before.state.interfaces.map(({ gateway }) => gateway);
  const routed = after.state.interfaces.filter(({ name }) => after.routed.includes(name));
  const hasMoved = routed.some(({ gateway }) => !known.includes(gateway));
  return hasMoved ? settingVerdict(setting, before, after, seen) : fails('DHCP named no other gateway');
}

function settingVerdict(setting: Setting, before: Reach, after: Reach, seen: ReadonlySet<string>): Verdict {
  const { interfaces, wifi } = after.state;
  if (setting.kind === 'remove-wifi') return works(`removed "${setting.network}"`);
  if (setting.kind === 'add-wifi') {
    const name = `"${setting.network}"`;
    if (setting.isFallback) return works(`stored ${name} as a fallback; its password is untested`);
    if (wifi?.connected === setting.network && after.isApplied) {
      const hasAddress = interfaces.some(({ isWireless, addresses }) => isWireless && addresses.length > 0);
      return hasAddress ? works(`connected to ${name}`) : fails(`${name} gave it no address`);
    }
    if (seen.has(setting.network)) return fails(`it could not connect to ${name}; the password may be wrong`);
    return { kind: 'untested', text: `stored ${name}, which is not in range; its name and password are untested` };
  }
  const { fixed } = setting;
  const link = interfaces.find(({ name }) => name === setting.interface);
  const address = link?.addresses.find((each) => each === (fixed?.address ?? each));
  if (address === undefined || link?.isFixed !== (fixed !== null) || !after.isApplied)
    return fails(fixed === null ? 'no DHCP server answered' : `${setting.interface} did not get ${fixed.address}`);
  const isNewGateway = link.gateway !== null && before.state.interfaces.every((each) => each.gateway !== link.gateway);
  if ((isNewGateway || before.routed.includes(link.name)) && !after.routed.includes(link.name))
    return fails(link.gateway === null ? 'it had no gateway' : `the gateway ${link.gateway} did not answer`);
  return works(`${link.name} has ${address} (${fixed === null ? 'DHCP' : 'fixed'})`);
}
