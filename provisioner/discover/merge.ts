/**
 * Merges a scan's sightings into one row per machine. Addresses are grouped by MAC address or agent fingerprint, never by host name: four boards may all be
 * called "raspberrypi".
 */
import { compareAddresses } from '#core/terminal/address.ts';
import { osOfBanner } from './banner.ts';
import { makerOf } from './maker.ts';
import type { AgentProperties } from './mdns/txt.ts';
import { pendingWords } from './pending-words.ts';
import type { HostRow, Sighting, Standing } from './sighting.ts';

export const NO_SSH_SERVER = 'no SSH server on port 22';

/** The most addresses that a scan records. Further addresses are counted and dropped. */
export const hostCountMax = 4_096;

interface Known {
  readonly address: string;
  mac: string | null;
  name: string | null;
  banner: string | null;
  noSsh: 'refused' | 'silent' | 'not-ssh' | null;
  sshPort: number;
  sshAnnounced: boolean;
  agent: AgentProperties | null;
}

export class SightingMerge {
  readonly #known = new Map<string, Known>();
  readonly #ownMeshTags: ReadonlySet<string | null>;
  readonly #ownAddresses: ReadonlySet<string>;
  readonly #memberArch: ReadonlyMap<string, string>;
  dropped = 0;

  /** `ownMeshTag` distinguishes members from foreign meshes. `ownAddresses` are not listed. `memberArch` has the members' architectures by fingerprint. */
  constructor(options: {
    readonly ownMeshTag: string | null;
    readonly operatedMeshTags?: readonly string[];
    readonly ownAddresses: readonly string[];
    readonly memberArch?: ReadonlyMap<string, string>;
  }) {
    this.#ownMeshTags = new Set([options.ownMeshTag, ...(options.operatedMeshTags ?? [])]);
    this.#ownAddresses = new Set(options.ownAddresses);
    this.#memberArch = options.memberArch ?? new Map();
  }

  /** Adds a sighting, and returns whether anything changed. */
  absorb(sighting: Sighting): boolean {
    if (this.#ownAddresses.has(sighting.address)) return false;
    const known = this.#known.get(sighting.address);
    if (known === undefined && this.#known.size >= hostCountMax) {
      this.dropped += 1;
      return false;
    }
    const host: Known = known ?? {
      address: sighting.address,
      mac: null,
      name: null,
      banner: null,
      noSsh: null,
      sshPort: 22,
      sshAnnounced: false,
      agent: null,
    };
    const before = JSON.stringify(host);
    update(host, sighting);
    this.#known.set(sighting.address, host);
    return known === undefined || JSON.stringify(host) !== before;
  }

  /** The known addresses, for further probes. */
  addresses(): readonly string[] {
    return [...this.#known.keys()];
  }

  /** Returns the SSH port to probe at an address, or null if the address is unknown or has been probed. */
  sshPortToLook(address: string): number | null {
    const host = this.#known.get(address);
    return host !== undefined && host.banner === null && host.noSsh === null ? host.sshPort : null;
  }

  hasName(address: string): boolean {
    return this.#known.get(address)?.name !== null;
  }

  /** One row per machine, in the order of their addresses. */
  rows(): readonly HostRow[] {
    const groups = new Map<string, Known[]>();
    for (const host of this.#known.values()) {
      const key =
        host.mac ??
        (host.agent === null || host.agent.fingerprint === '' ? host.address : `agent ${host.agent.fingerprint}`);
      groups.set(key, [...(groups.get(key) ?? []), host]);
    }
    return [...groups.values()].map((group) => this.#row(group)).sort((a, b) => compareAddresses(a.address, b.address));
  }

  #row(group: readonly Known[]): HostRow {
    const sorted = [...group].sort(
      (a, b) => Number(b.banner !== null) - Number(a.banner !== null) || compareAddresses(a.address, b.address),
    );
    const first = <Value>(pick: (host: Known) => Value | null): Value | null =>
      sorted.map(pick).find((value) => value !== null) ?? null;
    const [main] = sorted;
    const agent = first((host) => host.agent);
    const banner = first((host) => host.banner);
    const mac = first((host) => host.mac) ?? agent?.pending?.mac ?? null;
    const os = banner === null ? null : osOfBanner(banner);
    const { standing, because } = this.#judge(
      agent,
      banner,
      os,
      first((host) => host.noSsh),
    );
    return {
      address: main?.address ?? '',
      addresses: sorted.map((host) => host.address),
      standing,
      because,
      name: agent?.name ?? first((host) => host.name),
      mac,
      maker: mac === null ? null : makerOf(mac),
      os,
      arch: agent === null ? null : (this.#memberArch.get(agent.fingerprint) ?? null),
      sshPort: banner === null ? null : (main?.sshPort ?? 22),
      sshBanner: banner,
      agent,
    };
  }

  #judge(
    agent: AgentProperties | null,
    banner: string | null,
    os: string | null,
    noSsh: Known['noSsh'],
  ): { standing: Standing; because: string } {
    if (agent !== null && agent.state === 'member')
      return agent.meshTag !== null && this.#ownMeshTags.has(agent.meshTag)
        ? { standing: 'member', because: 'a member of your mesh' }
        : { standing: 'foreign', because: `a member of the mesh ${agent.meshTag ?? 'unknown'}` };
    if (agent !== null && agent.state === 'lobby')
      return agent.meshTag === null || this.#ownMeshTags.has(agent.meshTag)
        ? { standing: 'pending', because: pendingWords(agent) }
        : { standing: 'foreign', because: `waits for admission to the mesh ${agent.meshTag}` };
    if (agent !== null && agent.pending !== null) return { standing: 'pending', because: pendingWords(agent) };
    if (banner !== null && os === 'Windows')
      return { standing: 'unreachable', because: 'runs Windows; the agent is for Linux' };
    if (banner !== null)
      return {
        standing: 'candidate',
        because: agent === null ? 'answers on SSH' : 'has an agent without a mesh, and answers on SSH',
      };
    const why =
      noSsh === 'refused'
        ? NO_SSH_SERVER
        : noSsh === 'not-ssh'
          ? 'port 22 is not an SSH server'
          : 'port 22 does not answer';
    return { standing: 'unreachable', because: agent === null ? why : `has an agent without a mesh; ${why}` };
  }
}

function update(host: Known, sighting: Sighting): void {
  switch (sighting.kind) {
    case 'heard':
      return;
    case 'service':
      host.name = shortName(sighting.host) ?? host.name;
      if (sighting.agent !== null) host.agent = sighting.agent;
      if (sighting.type === '_ssh._tcp' && sighting.port !== null && !host.sshAnnounced) {
        host.sshAnnounced = true;
        if (host.sshPort !== sighting.port) {
          host.sshPort = sighting.port;
          host.noSsh = null;
        }
      }
      return;
    case 'name':
      host.name ??= shortName(sighting.name);
      return;
    case 'neighbour':
      host.mac = sighting.mac.toLowerCase();
      return;
    case 'ssh':
      host.banner = sighting.banner;
      host.noSsh = null;
      return;
    case 'no-ssh':
      if (host.banner === null) host.noSsh = sighting.why;
      return;
  }
}

/** `pi.local.` → `pi`; null for an invalid host name, since names are untrusted and are displayed. */
function shortName(name: string | null): string | null {
  const short = name?.replace(/\.$/, '').replace(/\.local$/i, '');
  return short !== undefined && /^[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/.test(short) ? short : null;
}
