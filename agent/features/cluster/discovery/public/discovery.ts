/**
 * Advertises this node by mDNS on every usable interface, browses for other agents, and follows interface changes. Sightings are unauthenticated, and
 * serve only as address hints.
 */
import { networkInterfaces } from 'node:os';
import type { Loop } from '#agent/platform/health/health.ts';
import { systemClock, type Timer } from '#agent/platform/time/clock.ts';
import type { Log } from '#core/log/log.ts';
import type { Millis } from '#core/time/time.ts';
import type { AddressHint } from '#mesh/driver/mesh-node.ts';
import { readInterfaceFacts } from '#provisioner/network/interface-facts.ts';
import { type InterfaceVerdict, isOnInterface, judgeInterfaces } from '#provisioner/network/interfaces.ts';
import { MdnsBrowser } from '#provisioner/discover/mdns/browser.ts';
import type { MdnsQuestion } from '#provisioner/discover/mdns/records.ts';
import type { ServiceSighting } from '#provisioner/discover/mdns/service-cache.ts';
import {
  type AgentProperties,
  decodeTxt,
  encodeTxt,
  instanceName,
  ROBONET_SERVICE,
} from '#provisioner/discover/mdns/txt.ts';

/** The polling interval for interfaces, since Node.js has no netlink. */
const INTERFACE_WATCH_MS: Millis = 2_000;
/**
 * The interval at which the interfaces' files are read while no address changes. It is long because every container
 * adds an interface.
 */
const INTERFACE_FACTS_MS: Millis = 30_000;

export interface DiscoveryOptions {
  /** The interfaces that the configuration names. Empty means all interfaces that face a LAN. */
  readonly chosen: readonly string[];
  /** If false, interfaces are watched, but mDNS is off. */
  readonly multicast: boolean;
  /** Returns true if this node is neither joining a mesh nor missing another node. */
  readonly missesNobody: () => boolean;
  readonly onHint: (hint: AddressHint) => void;
  /** Called when the usable interfaces or their addresses have changed. */
  readonly onInterfaces: (verdicts: readonly InterfaceVerdict[]) => void;
  readonly log: Log;
  /** The health loop to which a running agent reports failures. Without it, failures are logged. */
  readonly loop?: Loop;
}

/** Another agent as its advertisement describes it. */
export interface AgentSighting {
  readonly properties: AgentProperties;
  readonly address: string;
  /** Every address that the agent advertises, unverified. */
  readonly addresses: readonly string[];
  readonly port: number;
  readonly interface: string;
  readonly lastSeenAt: Millis;
}

/** The result of one multicast probe. */
export interface MulticastProbe {
  /** For each interface in use: whether this node's query looped back, and how many other hosts were heard. */
  readonly interfaces: readonly { readonly name: string; readonly looped: boolean; readonly heard: number }[];
  /** The agents that responded to the probe's query. */
  readonly answered: readonly AgentSighting[];
}

export class Discovery {
  #options: DiscoveryOptions;
  readonly #browser: MdnsBrowser;
  /**
   * The addresses of this node on which its query has looped back since the probe began. `#heard` holds the other hosts
   * heard on each interface.
   */
  readonly #looped = new Set<string>();
  readonly #heard = new Map<string, Set<string>>();
  #verdicts: readonly InterfaceVerdict[] = [];
  #factsKey = '';
  #facts: ReturnType<typeof readInterfaceFacts> = [];
  #verdictsText = '';
  #ownFingerprint = '';
  #advertised = '';
  #timer: Timer | undefined;

  constructor(options: DiscoveryOptions) {
    this.#options = options;
    this.#browser = new MdnsBrowser({
      types: [ROBONET_SERVICE],
      missesNobody: options.missesNobody,
      onSeen: (service) => {
        this.#onSeen(service);
      },
      onGone: (service) => {
        options.log('debug', 'a neighbour disappeared from multicast DNS', { instance: service.instance });
      },
      onRecords: (_records, from, interfaceName) => {
        this.#note(from, interfaceName);
      },
      onQuestions: (questions, from) => {
        this.#onQuestions(questions, from);
      },
      onProblem: (problem, interfaceName) => {
        options.log('debug', `multicast DNS on ${interfaceName}: ${problem}`);
      },
    });
  }

  /** Starts polling the interfaces, and browses on the usable ones. */
  async start(): Promise<void> {
    await this.#watch();
    this.#timer = systemClock
      .every(INTERFACE_WATCH_MS, () => {
        const { loop, log } = this.#options;
        if (loop !== undefined) void loop.run(() => this.#watch());
        else this.#watch().catch((error: unknown) => log('warning', `interfaces could not be read: ${String(error)}`));
      })
      .unref();
  }

  async reconfigure(settings: Pick<DiscoveryOptions, 'chosen' | 'multicast'>): Promise<void> {
    this.#options = { ...this.#options, ...settings };
    this.#verdictsText = '';
    if (!settings.multicast) await this.#browser.useInterfaces([]);
    await this.#watch();
  }

  /** Publishes this node's advertisement, replacing the previous one. */
  advertise(properties: AgentProperties, aid: string, port: number): void {
    const instance = instanceName(aid);
    const text = JSON.stringify([properties, port]);
    this.#ownFingerprint = properties.fingerprint;
    if (text === this.#advertised) return;
    this.#advertised = text;
    this.#browser.advertise({
      instance,
      type: ROBONET_SERVICE,
      host: `${instance}.local`,
      port,
      txt: encodeTxt(properties),
    });
  }

  /** Returns, for each interface, whether it was usable at the last poll, and why. */
  verdicts(): readonly InterfaceVerdict[] {
    return this.#verdicts;
  }

  /** The other discovered agents. */
  agents(): readonly AgentSighting[] {
    return this.#browser.services().flatMap((service) => this.#sighting(service) ?? []);
  }

  /** Sends a query at once, unless a crowded LAN was asked recently. */
  refresh(): void {
    this.#browser.refresh();
  }

  /** Sends a query unless any host has sent one within this time. All members receive the answers. */
  askUnlessAsked(withinMs: Millis): void {
    this.#browser.askUnlessAsked(withinMs);
  }

  /** Reports the addresses of all discovered agents again, since links may have been lost. */
  hintAgain(): void {
    for (const agent of this.agents()) this.#hint(agent);
  }

  /** Sends a query, waits `waitMs`, and returns which agents responded and whether the query looped back. */
  async probe(waitMs: Millis): Promise<MulticastProbe> {
    this.#looped.clear();
    this.#heard.clear();
    const began = systemClock.wall();
    this.#browser.askNow();
    await systemClock.sleep(waitMs);
    const used = this.#verdicts.filter((verdict) => verdict.used);
    return {
      interfaces: used.map((verdict) => ({
        name: verdict.name,
        looped: verdict.ipv4.some(({ address }) => this.#looped.has(address)),
        heard: this.#heard.get(verdict.name)?.size ?? 0,
      })),
      answered: this.agents().filter((agent) => agent.lastSeenAt >= began),
    };
  }

  /** Withdraws the advertisement on every interface. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.#browser.close();
  }

  async #watch(): Promise<void> {
    const key = JSON.stringify([Math.floor(systemClock.mono() / INTERFACE_FACTS_MS), networkInterfaces()]);
    if (key !== this.#factsKey) this.#facts = readInterfaceFacts();
    this.#factsKey = key;
    const verdicts = judgeInterfaces(this.#facts, this.#options.chosen);
    const text = JSON.stringify(verdicts);
    if (text === this.#verdictsText) return;
    const before = this.#verdicts;
    this.#verdicts = verdicts;
    this.#verdictsText = text;
    for (const verdict of verdicts) {
      if (before.find((other) => other.name === verdict.name)?.text !== verdict.text)
        this.#options.log('info', `interface ${verdict.name}: ${verdict.text}`);
    }
    if (this.#options.multicast) await this.#browser.useInterfaces(verdicts);
    this.#options.onInterfaces(verdicts);
  }

  #onSeen(service: ServiceSighting): void {
    const sighting = this.#sighting(service);
    if (sighting !== undefined) this.#hint(sighting);
  }

  // Reports an agent's addresses as hints: the packet's source address, and advertised addresses on a local subnet. An
  // agent without a mesh is not dialled; it dials when it joins.
  #hint({ properties, address, addresses, port }: AgentSighting): void {
    if (properties.meshTag === null) return;
    const used = this.#verdicts.filter((verdict) => verdict.used);
    const near = addresses.filter((candidate) => used.some((verdict) => isOnInterface(candidate, verdict.ipv4)));
    for (const host of new Set([...near, address]))
      this.#options.onHint({ host, port, meshTag: properties.meshTag, origin: 'mdns' });
  }

  #sighting(service: ServiceSighting): AgentSighting | undefined {
    const properties = decodeTxt(service.txt);
    if (properties === undefined || service.port === null || properties.fingerprint === this.#ownFingerprint)
      return undefined;
    return {
      properties,
      address: service.from,
      addresses: service.addresses,
      port: service.port,
      interface: service.interface,
      lastSeenAt: service.lastSeenAt,
    };
  }

  #onQuestions(questions: readonly MdnsQuestion[], from: string): void {
    if (!questions.some((question) => question.name.toLowerCase() === `${ROBONET_SERVICE}.local`)) return;
    const own = this.#verdicts.some((verdict) => verdict.ipv4.some(({ address }) => address === from));
    if (own) this.#looped.add(from);
    else this.#note(from, this.#verdicts.find((verdict) => isOnInterface(from, verdict.ipv4))?.name ?? '');
  }

  #note(from: string, interfaceName: string): void {
    if (this.#verdicts.some((verdict) => verdict.ipv4.some(({ address }) => address === from))) return;
    const known = this.#heard.get(interfaceName) ?? new Set<string>();
    if (known.size < 512) this.#heard.set(interfaceName, known.add(from));
  }
}
