/** What a machine shows and advertises before it is a member. Pure. */
import type { HardwareWatch } from '#agent/features/cluster/hardware/contract.ts';
import type { LightState } from './face/light.ts';
import { isSelfGiven, type ScreenFacts } from './face/screen.ts';
import type { SeedJoiner } from './seed/seed-joiner.ts';
import type { OwnStatusView } from '#mesh/node/state/views.ts';
import type { InterfaceVerdict } from '#provisioner/network/interfaces.ts';
import type { PendingProperties } from '#provisioner/discover/mdns/txt.ts';

const MEBIBYTE = 1024 ** 2;

/** The sources of the machine's state. */
export interface Appearance {
  readonly newcomer: Pick<SeedJoiner, 'hasSeed' | 'awaitsSetup' | 'reason'>;
  readonly hardware: Pick<HardwareWatch, 'capabilities' | 'conditions'>;
  readonly status: () => OwnStatusView;
  readonly interfaces: () => readonly InterfaceVerdict[];
}

/** Returns what a machine with a seed file advertises by mDNS until it is a member, or null without a seed file. */
export function pendingProperties({ newcomer, hardware, interfaces }: Appearance): PendingProperties | null {
  if (!newcomer.hasSeed) return null;
  const { model, memoryBytes, macs } = hardware.capabilities;
  const reason = reasonOf(newcomer.reason(), addressesOf(interfaces()));
  return { reason, model, memoryMebibytes: Math.round(memoryBytes / MEBIBYTE), mac: macs[0] ?? null };
}

/** Returns the state that the machine's screen and LED show. */
export function faceFacts({
  newcomer,
  hardware,
  status,
  interfaces,
}: Appearance): Omit<ScreenFacts, 'isSought'> & { readonly mood: LightState } {
  const { self, mesh, state } = status();
  const addresses = addressesOf(interfaces());
  const reason = reasonOf(newcomer.reason(), addresses);
  const isWaiting = state === 'lobby' || newcomer.awaitsSetup;
  const mood = mesh !== null ? 'fine' : state === 'joining' ? 'looking' : isWaiting ? 'waiting' : 'trouble';
  const conditions = hardware.conditions.filter(({ until }) => until === null).map(({ text }) => text);
  return {
    name: self.name,
    fingerprint: self.fingerprint,
    mesh: mesh?.name ?? null,
    reason,
    awaitsSetup: newcomer.awaitsSetup,
    addresses,
    conditions,
    mood,
  };
}

/** Addresses of the interfaces in use. */
export function addressesOf(interfaces: readonly InterfaceVerdict[]): readonly string[] {
  return interfaces.filter(({ used }) => used).flatMap(({ ipv4 }) => ipv4.map(({ address }) => address));
}

/**
 * Returns the reason why the machine has not joined, preceded by a note if it got no DHCP address: such a machine can
 * be discovered but hardly reached.
 */
function reasonOf(reason: string | null, addresses: readonly string[]): string | null {
  if (reason === null || addresses.length === 0 || !addresses.every(isSelfGiven)) return reason;
  return `it got no DHCP address, so only link-local machines can reach it; ${reason}`;
}
