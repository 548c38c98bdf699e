/**
 * Reports cards that never booted. A card in the wrong kind of machine, or an incomplete one, cannot announce itself, so the label of its invitation records
 * what it was made for.
 */
import type { InvitationShown, StatusView } from '#mesh/node/state/views.ts';

const STARTS = { 'Raspberry Pi': 'a Raspberry Pi 3, Zero 2 W or newer (arm64)', PC: 'a 64-bit PC (amd64)' } as const;

export type CardMachine = keyof typeof STARTS;

/** An SD card whose invitation is unused and whose machine has not appeared on the network. */
export interface SilentCard {
  readonly tokenId: string;
  readonly name: string | null;
  readonly text: string;
}

/** The label of a card's invitation; the name comes last, because long labels are cut. */
export function cardLabel(machine: CardMachine, name: string | undefined): string {
  return `${machine} card${name === undefined ? '' : ` for ${name}`}`;
}

/** Returns the names of the machines that have appeared: as online nodes, as waiting machines, or by multicast. */
export function namesHeard({
  nodes,
  requests,
  pending,
}: Pick<StatusView, 'nodes' | 'requests'> & {
  readonly pending: readonly { readonly name: string }[];
}): readonly string[] {
  return [...nodes.filter(({ liveness }) => liveness === 'up'), ...requests, ...pending].map(({ name }) => name);
}

/** Returns the SD cards with an open invitation whose machine names are not in `heard`. */
export function silentCards(invitations: readonly InvitationShown[], heard: readonly string[]): readonly SilentCard[] {
  return invitations.flatMap(({ tokenId, label, standing }) => {
    const [, machine, name = null] = /^(.+?) card(?: for (.+))?$/.exec(label ?? '') ?? [];
    const starts = Object.entries(STARTS).find(([each]) => each === machine)?.[1];
    if (standing !== 'open' || starts === undefined || (name !== null && heard.includes(name))) return [];
    return [
      {
        tokenId,
        name,
        text: `boots only ${starts}. If the board is on, it is another kind of machine, the card is badly written, or it has no network`,
      },
    ];
  });
}
