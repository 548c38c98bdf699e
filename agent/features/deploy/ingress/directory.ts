/** The published names, and which nodes can serve each, from the local copy of the store. */
import * as z from 'zod';
import { authorSchema } from '#agent/platform/authority/author.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { hasFailedFeature } from '#agent/platform/health/health.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import type { Backend, Candidate, OccupiedPort, Publication } from '#agent/lib/ingress/publication.ts';
import { publishedName, publishSpec } from '#agent/lib/ingress/publish-spec.ts';

const addedName = z.object({
  port: z.int().min(1).max(65_535),
  on: z.array(z.string()).readonly(),
  allow: publishSpec.shape.allow,
  author: authorSchema,
});
type AddedName = z.infer<typeof addedName>;

/** Why a node cannot serve a name or hold an address, by that name or address. */
export type Obstacles = Readonly<Record<string, string>>;

/** `addresses` are its IPv4 addresses on LANs. */
const proxyRecord = z.object({ obstacles: z.record(z.string(), z.string()), addresses: z.array(z.ipv4()).readonly() });

export const subjectOf = (name: string, { port, on, allow = [] }: Omit<AddedName, 'author'>): string =>
  `name ${name} ${[port, ...on, ...allow].join(' ')}`;

export class Directory {
  readonly added: FeatureStore<AddedName>;
  /** Under `NODE/proxy`, for each node that is a proxy. */
  readonly proxies: FeatureStore<z.infer<typeof proxyRecord>>;
  services: readonly Publication[] = [];
  occupied: readonly OccupiedPort[] = [];
  /** This node's own, which the store may not have yet. Undefined if it is no proxy. */
  own: Obstacles | undefined;
  readonly #platform: Platform;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.added = platform.store.at('trusted/names/', addedName);
    this.proxies = platform.store.at('nodes/', proxyRecord);
  }

  publications(): readonly Publication[] {
    const { members, authority } = this.#platform;
    const added = this.added.local.list('').entries.flatMap(({ key: name, value }): Publication[] => {
      if (!publishedName.safeParse(name).success) return [];
      const { ended } = authority.rightsOf(value.author, subjectOf(name, value));
      const backends = value.on.map((node): Backend => {
        const state =
          ended !== null ? 'failing' : members.online().some(({ aid }) => aid === node) ? 'healthy' : 'offline';
        return { node, state, detail: ended === null ? 'offline' : `${ended}; add the name again`, http: value.port };
      });
      return [
        {
          name,
          service: null,
          hasHttp: true,
          ports: [],
          domains: [],
          address: undefined,
          allow: value.allow ?? [],
          backends,
        },
      ];
    });
    // Two commands at the same moment can take one name. The same one wins on every node.
    return [...this.services, ...added].filter(
      ({ name }, index, all) => all.findIndex((other) => other.name === name) === index,
    );
  }

  /** A name from `name add` whose nodes have all been removed. */
  isOrphaned({ service, backends }: Publication): boolean {
    return service === null && backends.every(({ node }) => this.#platform.members.get(node) === undefined);
  }

  /** The online proxies. */
  online(): readonly (Candidate & { readonly obstacles: Obstacles })[] {
    const stored = new Map(this.proxies.local.list('').entries.map(({ key, value }) => [key, value.obstacles]));
    return this.#platform.members.online().flatMap((member) => {
      const obstacles = member.self ? this.own : stored.get(`${member.aid}/proxy`);
      if (obstacles === undefined || hasFailedFeature(member, 'ingress')) return [];
      return [{ node: member.aid, isDraining: member.capabilities?.drain !== undefined, obstacles }];
    });
  }

  /** The nodes that can answer for a name, and with `address` also hold that. */
  candidates({ name, service, backends }: Publication, address?: string, online = this.online()): readonly Candidate[] {
    const isFree = (obstacles: Obstacles): boolean =>
      !Object.hasOwn(obstacles, name) && !Object.hasOwn(obstacles, address ?? name);
    return online.filter(
      ({ node, obstacles }) => isFree(obstacles) && (service !== null || backends.some((each) => each.node === node)),
    );
  }
}
