/** The published names, and which nodes can serve each, from the local copy of the store. */
import { X509Certificate } from 'node:crypto';
import { hostname } from 'node:os';
import * as z from 'zod';
import { authorSchema } from '#agent/platform/authority/author.ts';
import { isProtected } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { hasFailedFeature } from '#agent/platform/health/health.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import {
  type Backend,
  type Candidate,
  hasNodePortsOn,
  hostsOf,
  HTTP_PORT,
  HTTPS_PORT,
  isServedBy,
  type OccupiedPort,
  type Publication,
  publicationOf,
} from './public/publication.ts';
import { directHostOf, isPrivateAddress } from './public/page-hosts.ts';
import { publishedName, publishSpec } from './public/publish-spec.ts';
import type { Entry } from '#mesh/store/types.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Page, PageNode } from './contract.ts';
import { type DomainSettings, domainSettings, type KeyKind, keyKind, localSettings } from './https-records.ts';

export const HTTPS_KEYS = 'approved/https/';

const addedName = z.object({
  port: z.int().min(1).max(65_535),
  on: z.array(z.string()).readonly(),
  allow: publishSpec.shape.allow,
  author: authorSchema,
});
type AddedName = z.infer<typeof addedName>;

/** Why a node cannot serve a name or hold an address, by that name or address. */
export type Obstacles = Readonly<Record<string, string>>;

const proxyRecord = z.object({
  obstacles: z.record(z.string(), z.string()),
  /** The proxy's IPv4 addresses on LANs. */
  addresses: z.array(z.ipv4()).readonly(),
  /** The mesh-wide certificates that the proxy serves. */
  keys: z.array(keyKind).readonly().default([]),
  /** The services that have port 80 or 443 of this node to themselves. */
  webServices: z.array(z.string()).readonly().optional(),
});
type ProxyRecord = z.infer<typeof proxyRecord>;

/** The record of a node that is no proxy, but may hold the floating addresses of its own replicas. */
const holderRecord = proxyRecord.pick({ obstacles: true });
type HolderRecord = z.infer<typeof holderRecord>;

export const describeOccupant = (service: string, port: number): string =>
  `service ${service} uses port ${String(port)}`;

/** Whether a proxy cannot serve a name only because the owner has given its port 80 or 443 to a service. */
export function yieldsWebPort({ obstacles, webServices = [] }: ProxyRecord, name: string): boolean {
  const texts = webServices.flatMap((service) =>
    [HTTP_PORT, HTTPS_PORT].map((port) => describeOccupant(service, port)),
  );
  return texts.includes(obstacles[name] ?? '');
}

export const subjectOf = (name: string, { port, on, allow = [] }: Omit<AddedName, 'author'>): string =>
  `name ${name} ${[port, ...on, ...allow].join(' ')}`;

export interface OwnHosts {
  /** The host name of the page on this node alone. This name and `addresses` serve the page itself. */
  readonly direct: string;
  readonly addresses: readonly string[];
  /** The names of the node and of its machine, in `.local`. They only redirect to the page. */
  readonly machine: readonly string[];
}

export class Directory {
  readonly added: FeatureStore<AddedName>;
  /** The record of each node that is a proxy, under the key `NODE/proxy`. */
  readonly proxies: FeatureStore<ProxyRecord>;
  /** The record of each other node that may hold an address, under the key `NODE/holder`. */
  readonly holders: FeatureStore<HolderRecord>;
  services: readonly Publication[] = [];
  occupied: readonly OccupiedPort[] = [];
  addressSettingsOf: (service: string) => string[] = () => [];
  /** This node's proxy record, which the store may not have yet. Undefined if this node is not a proxy. */
  own: ProxyRecord | undefined;
  /** The same for this node's holder record. At most one of the two is defined. */
  ownAsHolder: HolderRecord | undefined;
  page: Page | undefined;
  /** The hosts under which this node serves the web page. Undefined if it does not serve the page. */
  ownHosts: OwnHosts | undefined;
  readonly #local: FeatureStore<X509Certificate>;
  readonly #domain: FeatureStore<DomainSettings>;
  readonly #platform: Platform;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.added = platform.store.at('trusted/names/', addedName).cached();
    this.proxies = platform.store.at('nodes/', proxyRecord).cached();
    this.holders = platform.store.at('nodes/', holderRecord).cached();
    const parsed = localSettings.transform(({ certificate }) => new X509Certificate(certificate));
    this.#local = platform.store.at(HTTPS_KEYS, parsed).cached();
    this.#domain = platform.store.at(HTTPS_KEYS, domainSettings).cached();
  }

  get self(): string {
    return this.#platform.members.self().aid;
  }

  /** The certificate of the local authority. */
  get authority(): X509Certificate | undefined {
    return this.#local.local.get('local')?.value;
  }

  get domain(): Entry<DomainSettings> | undefined {
    return this.#domain.local.get('domain');
  }

  get hasHttps(): boolean {
    return this.authority !== undefined || this.domain !== undefined;
  }

  /**
   * Adds the host NAME.DOMAIN to a publication. That host leads to any proxy, so a name that only some nodes serve does
   * not get it.
   */
  withMeshHost(publication: Publication): Publication {
    const domain = this.domain?.value.domain;
    const isEverywhere = publication.service !== null || publication.isPage === true;
    return domain !== undefined && isEverywhere
      ? { ...publication, meshHost: `${publication.name}.${domain}` }
      : publication;
  }

  /** The hosts of the web page. No app may have one of them, because it could then use the keys of paired browsers. */
  get reserved(): readonly string[] {
    return this.page === undefined ? [] : hostsOf(this.withMeshHost(pageNamed(this.page.name)));
  }

  /** Recomputes `ownHosts`. Call this after `own` or `page` has changed. */
  refreshOwnHosts(): void {
    const { aid, name } = this.#platform.members.self();
    const labels = new Set([name, hostname()].map((each) => each.toLowerCase().replace(/\..*/, '')));
    const record = this.page?.handle === undefined ? undefined : this.own;
    this.ownHosts = record && {
      direct: directHostOf(aid),
      addresses: record.addresses.filter(isPrivateAddress),
      machine: [...labels].filter((each) => publishedName.safeParse(each).success).map((each) => `${each}.local`),
    };
  }

  /** The other nodes that serve the page, the online ones first. */
  pageNodes(): readonly PageNode[] {
    return this.#platform.members
      .list()
      .filter(({ self, access }) => !self && access?.rights.work === true)
      .sort((a, b) => Number(b.liveness === 'up') - Number(a.liveness === 'up'))
      .flatMap(({ aid }) => {
        const record = this.recordOf(aid);
        if (record?.keys.includes('local') !== true) return [];
        return [{ node: aid, hosts: [directHostOf(aid), ...record.addresses.filter(isPrivateAddress)] }];
      });
  }

  isReserved(host: string): boolean {
    return this.reserved.includes(host);
  }

  isOnline(node: string): boolean {
    return this.#platform.members.online().some(({ aid }) => aid === node);
  }

  /** One LAN address of each online proxy that serves this certificate, in a stable order. */
  addressesWith(kind: KeyKind): string[] {
    const serving = this.online().filter(({ keys }) => keys.includes(kind));
    return serving.flatMap(({ addresses }) => addresses[0] ?? []).sort();
  }

  publications(): readonly Publication[] {
    const { authority } = this.#platform;
    const added = this.added.local.list('').entries.flatMap(({ key: name, value }): Publication[] => {
      if (!publishedName.safeParse(name).success) return [];
      const { ended } = authority.rightsOf(value.author, subjectOf(name, value));
      const backends = value.on.map((node): Backend => {
        const state = ended !== null ? 'failing' : this.isOnline(node) ? 'healthy' : 'offline';
        return { node, state, detail: ended === null ? 'offline' : `${ended}; add the name again`, http: value.port };
      });
      return [{ ...publicationOf(name, { allow: value.allow }, true, backends), service: null }];
    });
    // Two commands at the same moment can take one name. The same publication wins on every node, a protected service
    // first.
    const rank = ({ service }: Publication): number => Number(service !== null && isProtected(this.#platform, service));
    const ranked = [...this.services.toSorted((a, b) => rank(b) - rank(a)), ...added];
    const rivals = Map.groupBy(ranked, ({ name }) => name);
    const others = ranked.filter((each) => each.name !== this.page?.name && rivals.get(each.name)?.[0] === each);
    const page = this.page?.handle === undefined ? [] : [pageNamed(this.page.name)];
    const all = [...page, ...others].map((each) => this.withMeshHost(each));
    // A further domain never wins over a host that follows from another's name.
    const owners = new Map(all.flatMap((each) => hostsOf({ ...each, domains: [] }).map((host) => [host, each])));
    return all.map((each) => ({
      ...each,
      domains: each.domains.filter((host) => (owners.get(host) ?? each) === each && !this.isReserved(host)),
    }));
  }

  /** Whether this is a name from `name add` whose nodes have all been removed. */
  isOrphaned({ service, isPage, backends }: Publication): boolean {
    return (
      service === null &&
      isPage !== true &&
      backends.every(({ node }) => this.#platform.members.get(node) === undefined)
    );
  }

  recordOf(node: string): ProxyRecord | undefined {
    return this.proxies.local.list(`${node}/proxy`).entries[0]?.value;
  }

  /**
   * Whether a node is online or still serves. For a short while, the replicas of a node whose agent restarts stay
   * healthy.
   */
  isServing({ aid, self, liveness }: NodeView): boolean {
    const isHealthyThere = ({ node, state }: Backend): boolean => node === aid && state === 'healthy';
    return self || liveness === 'up' || this.services.some(({ backends }) => backends.some(isHealthyThere));
  }

  /** Returns the online proxies, including interim proxies. */
  online(): readonly (Candidate & ProxyRecord)[] {
    return this.#platform.members.list().flatMap((member) => {
      const record = member.self ? this.own : this.recordOf(member.aid);
      if (record === undefined || !this.isServing(member) || hasFailedFeature(member, 'ingress')) return [];
      const keys = member.access?.rights.work === true ? record.keys : [];
      return [{ ...record, keys, node: member.aid, isDraining: member.capabilities?.drain !== undefined }];
    });
  }

  /** Returns the online proxies, and the online nodes that hold only the addresses of their own replicas. */
  possibleHolders(): readonly (Candidate & ProxyRecord)[] {
    const others = this.#platform.members.online().flatMap((member) => {
      const record = member.self ? this.ownAsHolder : this.holders.local.list(`${member.aid}/holder`).entries[0]?.value;
      if (record === undefined || hasFailedFeature(member, 'ingress')) return [];
      return [
        { ...record, addresses: [], keys: [], node: member.aid, isDraining: member.capabilities?.drain !== undefined },
      ];
    });
    return [...this.online(), ...others];
  }

  /** Returns the nodes that can hold the floating address of these publications. */
  candidatesFor(address: string, sharers: readonly Publication[]): readonly Candidate[] {
    const needsNode = (node: string): boolean => sharers.some((each) => hasNodePortsOn(each, node));
    const proxies = this.online().map(({ node }) => node);
    const nodes = this.possibleHolders().filter(
      ({ node }) => this.isOnline(node) && (proxies.includes(node) || needsNode(node)),
    );
    return [...new Set(sharers.flatMap((each) => this.candidates(each, address, nodes)))];
  }

  /**
   * Returns the nodes that can serve a name, and if `address` is given, can also hold that floating address. Nodes with
   * HTTPS displace the others. A replica's node may hold the address even if it cannot serve the name, as when another
   * app has its port 80, because only that node has the replica's own ports. If services have the web ports of all
   * proxies, a name leads to one of those, but never the name of the web page.
   */
  candidates(publication: Publication, address?: string, online = this.online()): readonly Candidate[] {
    const { name, hasHttp, backends } = publication;
    const isFree = (node: string, obstacles: Obstacles): boolean => {
      const servesName = !Object.hasOwn(obstacles, name);
      if (address === undefined) return servesName;
      return !Object.hasOwn(obstacles, address) && (servesName || backends.some((each) => each.node === node));
    };
    const able = online.filter(({ node, obstacles }) => isFree(node, obstacles) && isServedBy(publication, node));
    if (able.length === 0 && address === undefined && publication.service !== null)
      return online.filter((each) => yieldsWebPort(each, name));
    const secure = able.filter(({ keys }) => keys.includes('local'));
    return hasHttp && address === undefined && secure.length > 0 ? secure : able;
  }
}

const pageNamed = (name: string): Publication => ({ ...publicationOf(name, {}, true), service: null, isPage: true });
