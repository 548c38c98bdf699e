/** Answers network boots while this node holds the colonize role (docs/internals/installer.md). */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { RunningLoop } from '#agent/platform/control/loops.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { type HttpListener, serveHttp } from '#agent/platform/http/server.ts';
import { PACKAGES } from '#agent/platform/system/packages.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { CONFIRMED_PCS, type NetbootSettings } from '../public/pcs.ts';
import { netbootHandler } from './http.ts';
import { PcRegistry } from './pc-registry.ts';
import { NETBOOT_PORT, type ProxyDhcp, startProxyDhcp } from './proxy-dhcp.ts';
import { copyFolder, copyRelease, type ReleaseCopy } from './release-copy.ts';

const CHECK_MS = 5 * SECOND;
const PREPARING = {
  every: 6 * HOUR,
  roundMsMax: 6 * HOUR,
  startNow: true,
  next: "Check this node's internet connection and the address of the release. It tries again by itself.",
};

export class NetbootServer {
  readonly pcs: PcRegistry;
  /** The store revision of the colonize role with which this server runs. */
  readonly revision: number;
  /** Why network boots are not being served, or null while they are. */
  obstacle: string | null = 'it is downloading the PC image';
  readonly #platform: Platform;
  readonly #stopping = new AbortController();
  readonly #loops: Readonly<Record<'preparing' | 'serving' | 'admitting', RunningLoop>>;
  #copy: ReleaseCopy | undefined;
  #address: string | undefined;
  #http: HttpListener | undefined;
  #proxy: ProxyDhcp | undefined;

  constructor(platform: Platform, { release, installsEmpty }: NetbootSettings, revision: number) {
    const { loop, store } = platform;
    const wakeOn = [(wake: () => void) => store.onChange(CONFIRMED_PCS, wake)];
    this.#platform = platform;
    this.revision = revision;
    this.pcs = new PcRegistry(platform, installsEmpty);
    this.#loops = {
      preparing: loop('preparing the network boot', PREPARING, () => this.#noting(this.#prepare(release))),
      serving: loop('answering network boots', { every: CHECK_MS, wakeOn }, () => this.#noting(this.#serve())),
      admitting: loop('admitting installed PCs', { every: CHECK_MS }, () => this.pcs.admitInstalled()),
    };
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    for (const loop of Object.values(this.#loops)) loop.stop();
    await this.#loops.serving.ended;
    await this.#close();
  }

  removeFiles(): void {
    this.pcs.forget();
    rmSync(copyFolder(this.#platform), { recursive: true, force: true });
  }

  async #noting(round: Promise<void>): Promise<void> {
    try {
      await round;
    } catch (error) {
      this.obstacle = messageOf(error);
      throw error;
    }
  }

  /**
   * Installs dnsmasq if needed, and fetches the release. Each round verifies the copy again, because an SD card may
   * corrupt it.
   */
  async #prepare(url: string): Promise<void> {
    const { signal } = this.#stopping;
    const packages = this.#platform.machine.use(PACKAGES);
    try {
      const missing = packages.hasApt() ? await packages.missing(['dnsmasq-base']) : [];
      if (missing.length > 0) await packages.install(missing);
      signal.throwIfAborted();
      const copy = await copyRelease(this.#platform, { url, revision: this.revision, signal });
      this.#copy ??= copy;
    } catch (error) {
      this.#copy = undefined;
      throw error;
    } finally {
      this.#loops.serving.wake();
    }
  }

  async #serve(): Promise<void> {
    const copy = this.#copy;
    if (copy === undefined) return this.#close();
    try {
      const { device, address } = await this.#lan();
      if (address !== this.#address) await this.#open(device, address, copy);
      this.#proxy?.check();
      this.#proxy?.ignore(this.pcs.ignored());
    } catch (error) {
      await this.#close();
      throw error;
    }
    this.obstacle = null;
    this.pcs.save();
  }

  async #lan(): Promise<{ readonly device: string; readonly address: string }> {
    const { presence } = await this.#platform.use('discovery');
    const places = presence.discovery
      .verdicts()
      .flatMap(({ used, name, ipv4 }) => (used ? ipv4.map(({ address }) => ({ device: name, address })) : []));
    const own = this.#platform.members.self().address;
    const place = places.find(({ address }) => own?.startsWith(`${address}:`)) ?? places[0];
    if (place === undefined) throw new Error('this node has no IPv4 address on a LAN');
    return place;
  }

  async #open(device: string, address: string, copy: ReleaseCopy): Promise<void> {
    const { node, members, runDirectory, clock, log } = this.#platform;
    await this.#close();
    const handler = netbootHandler({
      pcs: this.pcs,
      copy,
      mesh: () => ({
        mesh: node.ownStatus().mesh?.id,
        peers: members.online().flatMap((member) => (member.voter ? (member.address ?? []) : [])),
      }),
      onChange: () => this.#proxy?.ignore(this.pcs.ignored()),
      onFailure: this.#loops.preparing.wake,
    });
    this.#http = await serveHttp({
      handler,
      authenticate: 'handler',
      listen: { host: address, port: NETBOOT_PORT, tls: 'off', allowedHosts: [] },
      withCertificateFile: () => '',
      onError: (message) => log('warning', `the network boot: ${message}`),
    });
    const folder = join(runDirectory, 'netboot');
    this.#proxy = await startProxyDhcp({ folder, device, address, copy, ignored: this.pcs.ignored() });
    this.#address = address;
    // dnsmasq exits within this time if it cannot listen.
    await clock.sleep(3 * SECOND);
  }

  async #close(): Promise<void> {
    const closing = Promise.all([this.#proxy?.stop(), this.#http?.close()]);
    this.#proxy = undefined;
    this.#http = undefined;
    this.#address = undefined;
    await closing;
  }
}
