/** Keeps the names of other services and the name servers current in this node's containers, in one pass for all of them. */
import { isDeepStrictEqual } from 'node:util';
import { lansOf } from '#agent/features/deploy/ingress/public/lans.ts';
import type { Peer } from '#agent/platform/workloads/containers.ts';
import type { Parts } from '../cluster/parts.ts';
import { peersOf, type PlacedService } from './peers.ts';
import type { Assignment } from '../records/records.ts';

interface Directory {
  readonly published: Parameters<typeof peersOf>[1];
  readonly others: readonly PlacedService[];
  readonly lanAddress: string | undefined;
}

export class PeerUpdates {
  readonly #parts: Parts;
  /** By service. `applied` is the directory that its containers have. */
  readonly #running = new Map<string, { readonly version: string; applied?: Directory }>();
  /** Replaced only when its content changes. */
  #directory: Directory | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  forStart(own: Assignment): readonly Peer[] {
    const { published, others, lanAddress } = this.#currentDirectory();
    this.#running.delete(own.name);
    return peersOf(own, published, others, lanAddress);
  }

  /** `version` is undefined if the service has no containers here. */
  observe(name: string, version: string | undefined): void {
    if (version === undefined) this.#running.delete(name);
    else if (this.#running.get(name)?.version !== version) this.#running.set(name, { version });
  }

  /** One service's error does not keep the others from being updated. */
  async round(): Promise<void> {
    const { platform, records } = this.#parts;
    const failures: unknown[] = [];
    let directory: Directory | undefined;
    for (const [name, running] of this.#running) {
      const spec = records.placementOf(name).versions[running.version];
      directory ??= this.#currentDirectory();
      if (spec === undefined || running.applied === directory) continue;
      try {
        const { published, others, lanAddress } = directory;
        await platform.workloads.containers.setPeers(name, peersOf({ name, spec }, published, others, lanAddress));
        running.applied = directory;
      } catch (error) {
        failures.push(error);
      }
    }
    if (this.#running.size > 0) await platform.workloads.containers.followNameServers();
    if (failures.length > 0) throw failures[0];
  }

  #currentDirectory(): Directory {
    const directory = directoryOf(this.#parts);
    if (this.#directory === undefined || !isDeepStrictEqual(directory, this.#directory)) this.#directory = directory;
    return this.#directory;
  }
}

/** Of two services that use one name on a shared network, a protected one wins, and then the older one. */
function directoryOf(parts: Parts): Directory {
  const { records, nodes, permissions, publisher } = parts;
  const hosts = publisher.hosts();
  const rank = (name: string): number => Number(!permissions.isProtected(name));
  const others = records
    .all()
    .toSorted((a, b) => rank(a.key) - rank(b.key) || a.created - b.created)
    .map(({ key: name, value }): PlacedService => {
      const { replicas, versions } = records.placementOf(name);
      const replica =
        replicas.find(({ node }) => nodes.find(node)?.self) ??
        replicas.find(({ node }) => nodes.isOnline(node)) ??
        replicas[0];
      const node = replica && nodes.find(replica.node);
      const ofLink = node?.self === false ? node.address?.replace(/:\d+$/, '') : undefined;
      // The members' link may use IPv6, which the containers lack.
      const address = hosts.find(({ service }) => service === name)?.address ?? ofLink;
      return { name, spec: versions[replica?.version ?? ''] ?? value.spec, address };
    });
  const published = hosts.map(({ host, service, address }) => ({
    host,
    address: address ?? others.find(({ name }) => name === service)?.address,
  }));
  return { published, others, lanAddress: lansOf()[0]?.address };
}
