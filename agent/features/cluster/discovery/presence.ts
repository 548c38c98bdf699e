/**
 * Keeps this node's advertisement in line with its mesh state, and turns sightings into address hints. Configured addresses are hinted again when the
 * interfaces change.
 */
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { EffectiveSettings } from '#agent/platform/config/load-config.ts';
import { Discovery } from './public/discovery.ts';
import type { OwnEvent } from '#agent/features/cluster/hardware/contract.ts';
import type { Health } from '#agent/platform/health/health.ts';
import { systemClock, type Timer } from '#agent/platform/time/clock.ts';
import type { Log } from '#core/log/log.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { parseHostPort } from '#core/terminal/address.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import type { InterfaceVerdict } from '#provisioner/network/interfaces.ts';
import type { AdvertisedState, PendingProperties } from '#provisioner/discover/mdns/txt.ts';

const PROTOCOL_VERSION = 1;
/**
 * The interval at which, while a node is missing, known addresses are hinted again and one node of the mesh queries the
 * LAN.
 */
const SEEK_MS = 5 * SECOND;
/**
 * The interval between repeated hints for each discovered agent, so that a large LAN's addresses are hinted less often.
 */
const SEEK_MS_PER_AGENT = SECOND / 2;

export interface PresenceOptions {
  readonly node: MeshNode;
  readonly settings: EffectiveSettings;
  /** Returns the extra properties that a joining machine advertises, or null if this machine has none. */
  readonly pending: () => PendingProperties | null;
  readonly onEvent: (event: OwnEvent) => void;
  /** Called when addresses or the mesh's state may have changed. */
  readonly onChange: () => void;
  readonly log: Log;
  readonly health: Health;
}

export class Presence {
  readonly discovery: Discovery;
  readonly #options: PresenceOptions;
  #interfacesText: string | null = null;
  #seeks = 0;
  #unsubscribe: () => void = () => undefined;
  #timer: Timer | undefined;
  /** The scheduled refresh of the advertisement, which coalesces the events of one event-loop turn. */
  #refresh: NodeJS.Immediate | undefined;

  constructor(options: PresenceOptions) {
    const { settings, node, log } = options;
    this.#options = options;
    this.discovery = new Discovery({
      chosen: settings.interfaces,
      multicast: settings.discovery,
      missesNobody: () => this.#missesNobody(),
      onHint: (hint) => {
        node.hint(hint);
      },
      onInterfaces: (verdicts) => {
        this.#onInterfaces(verdicts);
      },
      log,
      loop: options.health.loop('watching the network interfaces'),
    });
  }

  async start(): Promise<void> {
    this.refreshAdvertisement();
    await this.discovery.start();
    this.#hintConfigured();
    // The advertisement changes only with a mesh event.
    this.#unsubscribe = this.#options.node.onEvent(({ code }) => {
      if (code === 'TASK_STARTED') return;
      this.#refresh ??= setImmediate(() => {
        this.#refresh = undefined;
        this.refreshAdvertisement();
      });
    });
    const seeking = this.#options.health.loop('looking for members');
    this.#timer = systemClock.every(SEEK_MS, () => void seeking.run(() => this.#seek())).unref();
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    clearImmediate(this.#refresh);
    this.#unsubscribe();
    await this.discovery.stop();
  }

  /** Updates this node's mDNS advertisement from its mesh state. Sends nothing if the advertisement is unchanged. */
  refreshAdvertisement(): void {
    const { node, settings, onChange } = this.#options;
    onChange();
    if (!settings.discovery) return;
    const { mesh, state, self } = node.ownStatus();
    this.discovery.advertise(
      {
        meshTag: mesh?.tag ?? null,
        meshName: mesh?.name,
        state: advertisedState(state),
        name: settings.name,
        fingerprint: self.fingerprint,
        protocolVersion: PROTOCOL_VERSION,
        agentVersion: buildIdentity.version,
        pending: state === 'member' || state === 'contested' ? null : this.#options.pending(),
      },
      self.aid,
      node.port,
    );
  }

  #onInterfaces(verdicts: readonly InterfaceVerdict[]): void {
    const used = verdicts
      .filter((verdict) => verdict.used)
      .map((verdict) => `${verdict.name} (${verdict.ipv4.map(({ address }) => address).join(', ')})`);
    const text = used.length === 0 ? 'no usable network interface' : `network interfaces in use: ${used.join(', ')}`;
    const changed = this.#interfacesText !== null && text !== this.#interfacesText;
    if (changed) {
      this.#options.onEvent({
        code: used.length === 0 ? 'NO_INTERFACE' : 'INTERFACE_CHANGED',
        severity: used.length === 0 ? 'critical' : 'notice',
        text,
      });
    }
    this.#interfacesText = text;
    this.refreshAdvertisement();
    this.#hintConfigured();
    this.discovery.hintAgain();
    if (changed) this.#options.node.networkChanged();
  }

  // Repeats the hints, so that a lost link need not wait for the next mDNS answer.
  #seek(): void {
    const { state, nodes } = this.#options.node.status();
    if (state !== 'joining' && nodes.every(({ liveness }) => liveness === 'up')) return;
    this.#hintConfigured();
    if (this.#missesNobody()) return;
    const periodMs = Math.max(SEEK_MS, this.discovery.agents().length * SEEK_MS_PER_AGENT);
    this.#seeks += 1;
    // On a crowded LAN, a joining node gets no new answers for a while.
    if (state === 'joining' || this.#seeks % Math.floor(periodMs / SEEK_MS) === 0) this.discovery.hintAgain();
    this.discovery.askUnlessAsked(SEEK_MS);
  }

  /**
   * Whether this node has no other node to search the LAN for. Remote devices are not searched for, and need to reach
   * only one node themselves.
   */
  #missesNobody(): boolean {
    const { state, nodes, self } = this.#options.node.status();
    const local = nodes.filter((node) => !node.self && !isRemote(node));
    const up = local.filter(({ liveness }) => liveness === 'up');
    return state !== 'joining' && (isRemote(self) ? up.length > 0 : up.length === local.length);
  }

  #hintConfigured(): void {
    const { node, settings } = this.#options;
    for (const text of settings.peers) {
      const place = parseHostPort(text);
      if (place.kind === 'value')
        node.hint({ host: place.value.host, port: place.value.port ?? settings.port, meshTag: null, origin: 'typed' });
    }
  }
}

function advertisedState(state: StatusView['state']): AdvertisedState {
  switch (state) {
    case 'member':
    case 'contested':
      return 'member';
    case 'lobby':
      return 'lobby';
    case 'unjoined':
    case 'joining':
    case 'refused':
      return 'unjoined';
  }
}
