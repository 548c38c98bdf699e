/**
 * Tracks the nodes through which remote devices connect. Each node stores its own direct links, so that every node
 * still has that record while the relay is off.
 */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { Consequence, NodeChange } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { type Millis, MINUTE } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isGone, type LostRelay } from '../health/problems.ts';
import type { Outage, Outlook } from '#agent/platform/inventory/outlook.ts';

/**
 * The time after which a remote device that is online without any link to this node counts as connecting through
 * another node.
 */
const MOVED_MS = MINUTE;
/**
 * A remote device that fell silent this long before its relay did has a fault of its own. An idle remote device is
 * heard every 15 minutes.
 */
const SILENT_BEFORE_MS = 20 * MINUTE;

const keyOf = (relay: string, device: string): string => `${relay}/relays/${device}`;
const isOnline = (node: NodeView | undefined): boolean => node !== undefined && !isGone(node);
const hasDirectLink = ({ link, via }: NodeView): boolean => link === 'open' && via === undefined;

export class Relays {
  readonly #platform: Platform;
  /** The stored direct links, keyed by `RELAY/relays/DEVICE` with the IDs of both nodes. */
  readonly #records: FeatureStore<true>;
  /** For each remote device, the monotonic time since which it has been online without its direct link to this node. */
  #unlinkedSince = new Map<string, Millis>();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#records = platform.store.at('nodes/', z.literal(true)).cached();
  }

  /**
   * Stores which remote devices connect directly to this node. Writes only when a relay changes, because every write
   * reaches every remote device. An offline remote device keeps its record.
   */
  async record(): Promise<void> {
    const { members, clock } = this.#platform;
    const self = members.self();
    if (isRemote(self) || members.isRefused()) return;
    const prefix = keyOf(self.aid, '');
    const recorded = new Set(this.#records.local.list(prefix).entries.map(({ key }) => key.slice(prefix.length)));
    for (const { aid } of this.#linkedDevices()) {
      if (!recorded.has(aid)) await this.#records.put(prefix + aid, true);
    }
    const earlier = this.#unlinkedSince;
    this.#unlinkedSince = new Map();
    for (const aid of recorded) {
      const device = members.get(aid);
      const isElsewhere = device?.liveness === 'up' && !hasDirectLink(device);
      const since = earlier.get(aid) ?? clock.mono();
      if (isElsewhere) this.#unlinkedSince.set(aid, since);
      const hasMoved = isElsewhere && (device.via !== undefined || clock.mono() - since >= MOVED_MS);
      if (hasMoved || !isRemote(device)) await this.#records.delete(prefix + aid);
    }
  }

  /** Returns the remote devices that are offline only because all their relays are, by node ID. */
  cutOff(): ReadonlyMap<string, LostRelay> {
    const { members } = this.#platform;
    const cutOff = new Map<string, LostRelay>();
    for (const [aid, relays] of this.#relaysByDevice()) {
      const device = members.get(aid);
      // A device whose agent was stopped has said so itself.
      if (device?.liveness !== 'down' || relays.some((relay) => isOnline(members.get(relay)))) continue;
      const lost = this.#lostRelay(device, relays);
      if (lost !== undefined) cutOff.set(aid, lost);
    }
    return cutOff;
  }

  consequences({ node, change }: Outage, outlook: Outlook): readonly Consequence[] {
    const { members, settings } = this.#platform;
    const isOtherWayIn = (relay: string): boolean => relay !== node.aid && isOnline(outlook.members.get(relay));
    const devices = [...this.#relaysByDevice()]
      .filter(([, relays]) => relays.includes(node.aid) && !relays.some(isOtherWayIn))
      .flatMap(([aid]) => members.get(aid) ?? []);
    const relayedMembers = members.list().filter((member) => !isRemote(member) && member.via === node.name);
    const cutOff = this.cutOff();
    return [...devices, ...relayedMembers].map((device) => ({
      kind: 'relay',
      name: device.name,
      impact: 'stops',
      ...relayWords(device.name, node.name, change, settings.public_addresses.length > 1),
      facts: isOnline(device) || cutOff.has(device.aid) ? [fact('online', device.aid)] : [],
    }));
  }

  #lostRelay(device: NodeView, relays: readonly string[]): LostRelay | undefined {
    const { members, node } = this.#platform;
    const [offline] = relays.flatMap((relay) => members.get(relay) ?? []);
    if (offline === undefined) {
      const [removed] = relays.flatMap((relay) => node.credentials.findRemoved(relay) ?? []);
      return removed && { name: removed.name, isMember: false };
    }
    const wasSilentBefore = (offline.lastSeen ?? -Infinity) - (device.lastSeen ?? Infinity) > SILENT_BEFORE_MS;
    return wasSilentBefore ? undefined : { name: offline.name, isMember: true };
  }

  #linkedDevices(): readonly NodeView[] {
    const { members } = this.#platform;
    return isRemote(members.self()) ? [] : members.list().filter((member) => isRemote(member) && hasDirectLink(member));
  }

  /** Returns the IDs of each remote device's relays. This node's own links count even before they are stored. */
  #relaysByDevice(): ReadonlyMap<string, readonly string[]> {
    const { members } = this.#platform;
    const keys = [
      ...this.#records.local.list('').entries.map(({ key }) => key),
      ...this.#linkedDevices().map(({ aid }) => keyOf(members.self().aid, aid)),
    ];
    const relays = new Map<string, readonly string[]>();
    for (const key of new Set(keys)) {
      const [relay = '', , device = ''] = key.split('/');
      // A remote device can write such a key too, but relays nothing.
      if (!isRemote(members.get(device)) || isRemote(members.get(relay))) continue;
      relays.set(device, [...(relays.get(device) ?? []), relay]);
    }
    return relays;
  }
}

/**
 * Returns the text and advice for a node that loses its relay. A remote device tries a second public address only after
 * it has lost the first, so it is unknown whether the second works.
 */
function relayWords(
  device: string,
  relay: string,
  change: NodeChange,
  hasSecondAddress: boolean,
): Pick<Consequence, 'text' | 'next'> {
  const lead = `${device} connects through ${relay}`;
  if (change === 'readdress')
    return {
      text: `${lead}; if a forwarded port leads to the present address, ${device} is cut off, and the change reverts`,
      next: "Keep the present address, or first forward the router's port to another member.",
    };
  const duration = change === 'stop' || change === 'drain' ? `while ${relay} is off` : `without ${relay}`;
  const exception = hasSecondAddress ? ', unless another public address leads to another member' : '';
  const text = `${lead}, and cannot be reached ${duration}${exception}`;
  return change === 'stop' ? { text } : { text, next: "First forward the router's port to another member." };
}
