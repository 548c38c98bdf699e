/** Runs an mDNS responder on each LAN interface. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { encode } from 'dns-packet';
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { decodePacket } from './dns.ts';
import type { Lan } from './public/lans.ts';
import { MDNS_PORT, Responder, TICK_MS } from './responder.ts';

const GROUP = '224.0.0.251';
const PROBE_MS_MAX = 4_000;
/**
 * How long a name that was found free is not probed again, because a deployment checks it for the plan, at its start
 * and at its commit. The responder probes again before it answers.
 */
const FREE_MS = 15_000;

/** The host names, and whether this node answers for each on that LAN. */
type Choice = (lan: Lan) => ReadonlyMap<string, boolean>;

const tagOf = (meshId: string): string => `robonet=${meshId.slice(0, 16)}`;

export class MulticastNames {
  formerMeshes: readonly string[] = [];
  /** A name that this node answers only while no other machine wants it. */
  fallbackName: string | undefined;
  readonly #meshId: () => string;
  readonly #links = new Map<string, { readonly lan: Lan; readonly socket: Socket; readonly responder: Responder }>();
  /** The running calls of `probe`. Each is woken whenever its result may have become known. */
  readonly #probed = new Set<{ readonly name: string; readonly wakeup: Wakeup }>();
  /** The names that were found free lately, and the monotonic time until which each counts as free. */
  readonly #freeUntil = new Map<string, number>();
  #choice: Choice = () => new Map();
  #timer: NodeJS.Timeout | undefined;

  constructor(meshId: () => string) {
    this.#meshId = meshId;
  }

  /** Sets the LANs and the names to answer on each. Rejects if a socket cannot be opened. */
  async set(lans: readonly Lan[], choice: Choice): Promise<void> {
    this.#choice = choice;
    const isUsed = this.#probed.size > 0 || lans.some((lan) => choice(lan).size > 0);
    const wanted = isUsed ? lans : [];
    for (const [address, { socket }] of this.#links)
      if (!wanted.some((lan) => lan.address === address) && this.#links.delete(address)) socket.close();
    const opened = wanted.filter(({ address }) => !this.#links.has(address)).map((lan) => this.#open(lan));
    this.#assign();
    if (isUsed) this.#timer ??= this.#newTimer();
    else {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
    await Promise.all(opened);
  }

  chosen(): readonly string[] {
    const all = [...this.#links.values()].flatMap(({ lan }) => [...this.#choice(lan)]);
    return all
      .filter(([name]) => name !== this.fallbackName)
      .flatMap(([name, isChosen]) => (isChosen && this.holderOf(name) === undefined ? name : []));
  }

  /** Returns the address of another machine that answers for the name, if any. */
  holderOf(name: string): string | undefined {
    return [...this.#links.values()].map(({ responder }) => responder.holderOf(name)).find((holder) => holder != null);
  }

  /** Whether a mesh that was restored from this mesh has the name. */
  isReplaced(name: string): boolean {
    return [...this.#links.values()].some(({ responder }) => responder.isReplaced(name));
  }

  /** The addresses of the nodes of former meshes that have asked for a name lately. */
  formerNodes(): string[] {
    return [...this.#links.values()].flatMap(({ responder }) => responder.formerNodes(systemClock.mono()));
  }

  /** Probes the name three times, as RFC 6762 requires before its use. Returns the address of a machine that has it. */
  probe(lans: readonly Lan[], name: string): Promise<string | undefined> {
    return this.#probe(lans, name, () => undefined);
  }

  /**
   * Like `probe`, but returns as soon as the first probe has had no response. The other probes still follow. A lost
   * packet can thus hide a machine, so the caller must ask `holderOf` again later.
   */
  probeOnce(lans: readonly Lan[], name: string): Promise<string | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<string | undefined>();
    this.#probe(lans, name, () => resolve(undefined)).then(resolve, reject);
    return promise;
  }

  async #probe(lans: readonly Lan[], name: string, onUnanswered: () => void): Promise<string | undefined> {
    for (const [free, until] of this.#freeUntil) if (until <= systemClock.mono()) this.#freeUntil.delete(free);
    if (this.#freeUntil.has(name)) return this.holderOf(name);
    const probe = { name, wakeup: new Wakeup() };
    this.#probed.add(probe);
    try {
      await this.set(lans, this.#choice);
      this.#tickEarly();
      const isOpen = (): boolean =>
        [...this.#links.values()].some(({ responder }) => responder.holderOf(name) === undefined);
      for (const deadline = systemClock.mono() + PROBE_MS_MAX; isOpen() && systemClock.mono() < deadline;) {
        if (this.#links.values().every(({ responder }) => responder.isUnanswered(name))) onUnanswered();
        await probe.wakeup.sleep(TICK_MS);
      }
      const holder = this.holderOf(name);
      if (holder === undefined && !isOpen()) this.#freeUntil.set(name, systemClock.mono() + FREE_MS);
      return holder;
    } finally {
      this.#probed.delete(probe);
    }
  }

  close(): Promise<void> {
    this.#probed.clear();
    return this.set([], () => new Map());
  }

  #newTimer(): NodeJS.Timeout {
    return systemClock.every(TICK_MS, () => this.#tick()).unref();
  }

  #tick(): void {
    for (const { responder } of this.#links.values()) responder.tick(systemClock.mono());
    this.#wakeProbes();
  }

  /** Sends a new name's first probe at once, unless that would shorten the wait after another probe. */
  #tickEarly(): void {
    if (this.#timer === undefined || this.#links.values().some(({ responder }) => responder.awaitsResponses)) return;
    clearInterval(this.#timer);
    this.#timer = this.#newTimer();
    this.#tick();
  }

  #wakeProbes(): void {
    for (const { wakeup } of this.#probed) wakeup.wake();
  }

  #assign(): void {
    const probed = [...this.#probed].map(({ name }) => [name, false] as const);
    for (const { lan, responder } of this.#links.values())
      responder.set(new Map([...probed, ...this.#choice(lan)]), systemClock.mono());
  }

  /**
   * Opens the responder of one LAN. Binding to the multicast group leaves unicast packets to avahi. Such a socket
   * receives from every interface, so senders are filtered.
   */
  async #open(lan: Lan): Promise<void> {
    const socket = createSocket({ type: 'udp4', reuseAddr: true });
    const drop = (): void => {
      if (this.#links.get(lan.address)?.socket === socket && this.#links.delete(lan.address)) socket.close();
    };
    // A new name is not taken from the former meshes: the restore may be a trial beside a mesh that is in use.
    const formerTags = (name: string): string[] =>
      this.formerMeshes.length > 0 && name !== this.fallbackName && this.#choice(lan).has(name)
        ? this.formerMeshes.map(tagOf)
        : [];
    // After a failed send the link is opened and probed again, as after a change of cable.
    const responder = new Responder(
      lan.address,
      tagOf(this.#meshId()),
      (packet, to) =>
        socket.send(
          encode(packet),
          to?.port ?? MDNS_PORT,
          to?.address ?? GROUP,
          (error) => error && to === undefined && drop(),
        ),
      formerTags,
      (name) => name === this.fallbackName,
    );
    this.#links.set(lan.address, { lan, socket, responder });
    socket.on('error', drop).on('message', (bytes, from) => {
      const packet = from.port !== 0 && lan.contains(from.address) ? decodePacket(bytes) : undefined;
      if (packet === undefined) return;
      responder.receive(packet, from, systemClock.mono());
      this.#wakeProbes();
    });
    try {
      const listening = once(socket, 'listening');
      socket.bind(MDNS_PORT, GROUP);
      await listening;
      socket.addMembership(GROUP, lan.address);
      socket.setMulticastInterface(lan.address);
      socket.setMulticastTTL(255);
      socket.setTTL(255);
    } catch (error) {
      drop();
      throw error;
    }
  }
}
