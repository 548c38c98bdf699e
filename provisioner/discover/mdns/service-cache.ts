/**
 * A bounded cache of mDNS services with their host, port, properties and addresses. Records may arrive in any order and packet; a service stays until its
 * goodbye or expiry. Entries are only hints, which the handshake verifies.
 */
import { SECOND, type Millis } from '#core/time/time.ts';
import { HOSTS_MAX, SERVICES_MAX, TTL_MS_MAX, TTL_MS_MIN } from '#provisioner/discover/mdns/limits.ts';
import { type MdnsQuestion, type MdnsRecord, readTxt } from '#provisioner/discover/mdns/records.ts';

/** One service instance as last seen. */
export interface ServiceSighting {
  /**
   * The instance name, such as `robonet-abcdefghijkl` or `Printer on desk`. It may hold any printable text, so never
   * pass it to a shell.
   */
  readonly instance: string;
  /** The service type, such as `_ssh._tcp`. */
  readonly type: string;
  /** The host name, such as `pi.local`; null until the SRV record has been seen. */
  readonly host: string | null;
  readonly port: number | null;
  readonly txt: ReadonlyMap<string, string>;
  /** The IP addresses announced for `host`, which may include addresses on other networks. */
  readonly addresses: readonly string[];
  /** The packet's source address, which is tried first. */
  readonly from: string;
  /** The name of the interface on which the service's records arrived. */
  readonly interface: string;
  readonly firstSeenAt: Millis;
  readonly lastSeenAt: Millis;
  readonly expiresAt: Millis;
}

/** The changes that one packet made to the cache. */
export interface CacheChange {
  readonly changed: readonly ServiceSighting[];
  readonly gone: readonly ServiceSighting[];
  /** The queries that would complete partly known services. */
  readonly questions: readonly MdnsQuestion[];
}

/** Caches the services of the given types and the addresses of hosts, and ignores other records. */
export class ServiceCache {
  readonly #types: readonly string[];
  readonly #services = new Map<string, ServiceSighting>();
  /** Addresses by lower-case host name, with their expiry. */
  readonly #hosts = new Map<
    string,
    { readonly addresses: readonly string[]; readonly heardAt: Millis; readonly expiresAt: Millis }
  >();

  constructor(types: readonly string[]) {
    this.#types = types;
  }

  get size(): number {
    return this.#services.size;
  }

  list(): readonly ServiceSighting[] {
    return [...this.#services.values()];
  }

  /** Adds the records of one packet to the cache, and returns what changed. */
  absorb(records: readonly MdnsRecord[], from: string, interfaceName: string, now: Millis): CacheChange {
    const touched = new Set<string>();
    const gone: ServiceSighting[] = [];
    const hosts = new Set<string>();
    for (const record of records)
      if ((record.type === 'A' || record.type === 'AAAA') && this.#absorbAddress(record, now))
        hosts.add(hostKey(record.name));
    for (const record of records) {
      if (record.type === 'PTR') {
        const type = this.#types.find((candidate) => `${candidate}.local` === record.name.toLowerCase());
        if (type === undefined || !record.data.toLowerCase().endsWith(`.${record.name.toLowerCase()}`)) continue;
        const key = record.data.toLowerCase();
        const known = this.#services.get(key);
        if (record.ttl === 0) {
          if (known !== undefined && this.#services.delete(key)) gone.push(known);
          touched.delete(key);
          continue;
        }
        if (known === undefined && this.#services.size >= SERVICES_MAX) continue;
        const instance = record.data.slice(0, -(record.name.length + 1));
        this.#services.set(key, {
          ...(known ?? { instance, type, host: null, port: null, txt: new Map(), addresses: [], firstSeenAt: now }),
          from,
          interface: interfaceName,
          lastSeenAt: now,
          expiresAt: now + clampTtl(record.ttl),
        });
        touched.add(key);
      }
    }
    for (const record of records) {
      if ((record.type !== 'SRV' && record.type !== 'TXT') || record.ttl === 0) continue;
      const key = record.name.toLowerCase();
      const known = this.#services.get(key);
      if (known === undefined) continue;
      const news =
        record.type === 'SRV'
          ? { host: record.data.target.replace(/\.$/, ''), port: record.data.port }
          : { txt: readTxt(record.data) };
      this.#services.set(key, { ...known, ...news, from, interface: interfaceName, lastSeenAt: now });
      touched.add(key);
    }
    const changed: ServiceSighting[] = [];
    const questions: MdnsQuestion[] = [];
    // Most packets only repeat known addresses, and every agent on the LAN reads each of them.
    for (const key of hosts.size === 0 ? touched : this.#services.keys()) {
      const service = this.#services.get(key);
      if (service === undefined) continue;
      if (!touched.has(key) && !hosts.has(service.host?.toLowerCase() ?? '')) continue;
      const addresses = service.host === null ? [] : (this.#hosts.get(service.host.toLowerCase())?.addresses ?? []);
      const updated = addresses.join() === service.addresses.join() ? service : { ...service, addresses };
      if (updated !== service) this.#services.set(key, updated);
      if (!touched.has(key) && updated === service) continue;
      changed.push(updated);
      if (updated.host === null) questions.push({ name: `${updated.instance}.${updated.type}.local`, type: 'SRV' });
    }
    return { changed, gone, questions };
  }

  /** Removes and returns the expired services. */
  expire(now: Millis): readonly ServiceSighting[] {
    const gone: ServiceSighting[] = [];
    for (const [key, service] of this.#services)
      if (service.expiresAt <= now && this.#services.delete(key)) gone.push(service);
    for (const [key, host] of this.#hosts) if (host.expiresAt <= now) this.#hosts.delete(key);
    return gone;
  }

  /** Applies an address record to the cache, and returns whether the host's addresses have changed. */
  #absorbAddress(
    { name, data: address, ttl, flush }: Extract<MdnsRecord, { type: 'A' | 'AAAA' }>,
    now: Millis,
  ): boolean {
    const key = hostKey(name);
    const known = this.#hosts.get(key);
    if (ttl === 0) {
      const left = (known?.addresses ?? []).filter((candidate) => candidate !== address);
      if (known !== undefined) this.#hosts.set(key, { ...known, addresses: left });
      return known !== undefined;
    }
    if (known === undefined && this.#hosts.size >= HOSTS_MAX) return false;
    // The cache-flush bit replaces addresses of the same family that are over a second old (RFC 6762 §10.2).
    const replaces = flush === true && known !== undefined && now - known.heardAt > SECOND;
    const kept = (known?.addresses ?? []).filter((other) => !replaces || other.includes(':') !== address.includes(':'));
    const addresses = [...new Set([...kept, address])].slice(-8);
    this.#hosts.set(key, { addresses, heardAt: now, expiresAt: now + clampTtl(ttl) });
    return addresses.join() !== known?.addresses.join();
  }
}

function hostKey(name: string): string {
  return name.toLowerCase().replace(/\.$/, '');
}

function clampTtl(seconds: number): Millis {
  return Math.min(TTL_MS_MAX, Math.max(TTL_MS_MIN, seconds * 1_000));
}
