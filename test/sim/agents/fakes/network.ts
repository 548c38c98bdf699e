/** A machine's network settings. Those that do not fit its surroundings cut it off; its simulated address never changes. */
import type { NetworkCalls } from '#agent/features/maintenance/network/model/calls.ts';
import { NETWORK_LIMITS } from '#agent/features/maintenance/network/model/limits.ts';
import type { NetworkState, Trial } from '#agent/features/maintenance/network/model/schemas.ts';
import type { FixedAddress, Setting } from '#agent/features/maintenance/network/model/settings.ts';
import { Network } from '../os/network.ts';
import type { FakeHost } from './host.ts';

interface Settings {
  readonly fixed: FixedAddress | null;
  readonly wifi: readonly { readonly network: string; readonly password: string | undefined }[];
}

export class FakeNetwork {
  settings: Settings = { fixed: null, wifi: [{ network: 'Home', password: 'first password' }] };
  /** The passwords of the networks in range. */
  readonly accessPoints = new Map([['Home', 'first password']]);
  router = '10.77.0.1';
  isRouterOn = true;
  trial: Trial | null = null;
  /** Set as soon as the agent asks, before the trial begins. */
  requestedTrial: string | undefined;
  readonly #host: FakeHost;
  #before = this.settings;
  readonly #cut = (from, to): boolean => (from === this.#host || to === this.#host) && !this.isConnected;

  constructor(host: FakeHost) {
    this.#host = host;
  }

  get isConnected(): boolean {
    return (
      this.#joined() !== null && (this.settings.fixed?.address ?? this.router).startsWith(this.router.slice(0, -1))
    );
  }

  boot(): void {
    this.#finish('interrupted', 'it restarted during the test');
  }

  connect(): NetworkCalls {
    const call = (name, effect) => this.#host.call(`network.${name}`, 100, effect);
    return {
      describe: () => call('describe', () => this.#state()),
      probe: () =>
        call('probe', () => {
          const state = this.#state();
          const answers = (host) => this.isConnected && this.isRouterOn && host === this.router;
          const routed = answers(state.interfaces[0].gateway) ? ['wlan0'] : [];
          return { state, routed, hasNameServer: state.dns.some(answers), isApplied: true };
        }),
      isTaken: (_, host) => call('isTaken', () => Network.current.hosts.some(({ address }) => address === host)),
      lastTrial: async () => this.trial,
      begin: (id, setting) => {
        this.requestedTrial = id;
        return call('begin', () => this.#begin(id, setting));
      },
      keep: (text) => call('keep', () => this.#finish('kept', text)),
      revert: (text) => call('revert', () => this.#finish('reverted', text)),
      tuneRadio: () => call('tuneRadio', () => undefined),
    };
  }

  #joined(): string | null {
    const { accessPoints, settings } = this;
    const fits = ({ network, password }) => accessPoints.has(network) && accessPoints.get(network) === password;
    return settings.wifi.find(fits)?.network ?? null;
  }

  #state(): NetworkState {
    const { fixed, wifi } = this.settings;
    const leased = `${this.router.slice(0, -1)}${this.#host.address.split('.')[3]}/24`;
    const { address, gateway, dns } = fixed ?? { address: leased, gateway: this.router, dns: [this.router] };
    const connected = this.#joined();
    const addresses = connected === null ? [] : [address];
    const saved = [...new Set(wifi.map(({ network }) => network))];
    return {
      manager: 'systemd-networkd',
      interfaces: [{ name: 'wlan0', mac: '', isWireless: true, addresses, isFixed: fixed !== null, gateway }],
      dns: [...dns],
      wifi: { country: 'DE', connected, saved, inRange: [...this.accessPoints.keys()] },
    };
  }

  #begin(id: string, setting: Setting): void {
    if (this.trial?.state === 'open') throw new Error('another change is being tested');
    Network.current.cuts.add(this.#cut);
    this.trial = { id, state: 'open', text: '' };
    this.#before = this.settings;
    const { fixed, wifi } = this.settings;
    const others = wifi.filter(({ network }) => network !== setting.network);
    if (setting.kind === 'address') this.settings = { fixed: setting.fixed, wifi };
    else if (setting.kind === 'remove-wifi') this.settings = { fixed, wifi: others };
    else this.settings = { fixed, wifi: setting.isFallback ? [...wifi, setting] : [setting, ...others] };
    this.#host.after(NETWORK_LIMITS.revertMs, () => {
      if (this.trial?.id === id) this.#finish('reverted', 'its agent did not finish the test');
    });
  }

  #finish(state: Trial['state'], text: string): void {
    if (this.trial?.state !== 'open') return;
    if (state !== 'kept') this.settings = this.#before;
    this.trial = { ...this.trial, state, text };
  }
}
