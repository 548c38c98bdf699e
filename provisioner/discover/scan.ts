/** Scans the LAN by mDNS, the neighbour table and SSH banners, until the time is up or nothing new appears. It changes nothing and logs in nowhere. */
import { setTimeout as wait } from 'node:timers/promises';
import { sessionHere } from '#provisioner/ssh/here.ts';
import { isOnInterface, type InterfaceVerdict } from '#provisioner/network/interfaces.ts';
import { localInterfaces } from '#provisioner/network/local-interfaces.ts';
import { MdnsBrowser } from './mdns/browser.ts';
import type { MdnsRecord } from './mdns/records.ts';
import type { ServiceSighting } from './mdns/service-cache.ts';
import { decodeTxt, ROBONET_SERVICE } from './mdns/txt.ts';
import { SightingMerge } from './merge.ts';
import { readNeighbours } from './neighbours.ts';
import type { HostRow, Sighting } from './sighting.ts';
import { BannerProber } from './ssh-probe.ts';
import { addressOfReverse, reverseName, subnetsOf, type Subnet } from './subnets.ts';

export interface ScanOptions {
  readonly timeoutMs: number;
  /** Whether to scan for the whole timeout even if nothing new appears, to find machines that are still booting. */
  readonly stay: boolean;
  readonly sweep: boolean;
  readonly ownMeshTag: string | null;
  /**
   * The tags of meshes that the user operates through a saved context. Their nodes are shown as members, not as
   * foreign.
   */
  readonly operatedMeshTags?: readonly string[];
  /** The processor architectures of this mesh's nodes by fingerprint, as the local agent reports them. */
  readonly memberArch: ReadonlyMap<string, string>;
  /** Called with all rows whenever something changed. */
  readonly onRows: (rows: readonly HostRow[]) => void;
  readonly signal: AbortSignal;
}

export interface ScanResult {
  readonly rows: readonly HostRow[];
  readonly interfaces: readonly InterfaceVerdict[];
  readonly swept: readonly string[];
  readonly skipped: readonly string[];
  readonly problems: readonly string[];
  readonly milliseconds: number;
}

/** The rate of a sweep's port probes. An intrusion detector may notice a sweep, so it runs only on request. */
const sweepPerSecond = 150;
const sweepOpenMax = 256;
/** The rate at which hosts that are already known are probed, which is lower than a sweep's. */
const knownPerSecond = 50;
const knownOpenMax = 32;
const tickMs = 250;
const neighbourIntervalMs = 1_000;
/** The scan ends when nothing is pending and nothing new has appeared for this long. */
const quietMs = 2_500;
const leastMs = 4_000;
const questionsPerPacket = 32;
const packetGapMs = 40;
const types = [ROBONET_SERVICE, '_ssh._tcp', '_workstation._tcp'];

export async function scan(options: ScanOptions): Promise<ScanResult> {
  const interfaces = await localInterfaces();
  const began = performance.now();
  const used = interfaces.filter((verdict) => verdict.used);
  const merge = new SightingMerge({
    ownMeshTag: options.ownMeshTag,
    operatedMeshTags: options.operatedMeshTags ?? [],
    memberArch: options.memberArch,
    ownAddresses: interfaces.flatMap((verdict) => verdict.ipv4.map(({ address }) => address)),
  });
  const { subnets, skipped } = subnetsOf(interfaces);
  const problems = new Set<string>();
  let changedAt = performance.now();
  const known = new BannerProber({
    perSecond: knownPerSecond,
    openMax: knownOpenMax,
    onSighting: (sighting) => take(sighting),
  });
  // A sweep probes unknown addresses, and lists only those that answer.
  const sweep = new BannerProber({
    perSecond: sweepPerSecond,
    openMax: sweepOpenMax,
    onSighting: (sighting) =>
      (sighting.kind === 'ssh' || (sighting.kind === 'no-ssh' && sighting.why !== 'silent')) && take(sighting),
  });
  const onLan = (address: string): boolean => used.some((verdict) => isOnInterface(address, verdict.ipv4));
  const take = (sighting: Sighting): void => {
    if (!(onLan(sighting.address) || isStrandedAgent(sighting)) || !merge.absorb(sighting)) return;
    changedAt = performance.now();
    const port = merge.sshPortToLook(sighting.address);
    if (port !== null) known.look(sighting.address, port);
    options.onRows(merge.rows());
  };
  const browser = new MdnsBrowser({
    types,
    onSeen: (service) => serviceSightings(service).forEach(take),
    onRecords: (records, from) => recordSightings(records, from).forEach(take),
    onProblem: (problem, name) => problems.add(`${name}: ${problem}`),
  });
  if (used.length === 0)
    return {
      rows: [],
      interfaces,
      swept: [],
      skipped,
      problems: [],
      milliseconds: Math.round(performance.now() - began),
    };
  const here = sessionHere();
  try {
    await browser.useInterfaces(interfaces);
    const asking = askNames(browser, subnets, options.signal);
    if (options.sweep) for (const subnet of subnets) for (const host of subnet.hosts) sweep.look(host, 22);
    let neighboursAt = -Infinity;
    const reversed = new Set<string>();
    for (;;) {
      const now = performance.now();
      if (now - neighboursAt >= neighbourIntervalMs) {
        neighboursAt = now;
        (await readNeighbours(here)).forEach(take);
        // In networks too large to query in full, look up the known neighbours' names individually.
        const nameless = merge.addresses().filter((address) => !merge.hasName(address) && !reversed.has(address));
        nameless.forEach((address) => reversed.add(address));
        if (nameless.length > 0)
          browser.query(
            nameless.slice(0, questionsPerPacket).map((address) => ({ name: reverseName(address), type: 'PTR' })),
          );
      }
      const elapsed = now - began;
      if (options.signal.aborted || elapsed >= options.timeoutMs) break;
      if (!options.stay && elapsed >= leastMs && now - changedAt >= quietMs && known.idle && sweep.idle) break;
      await wait(Math.min(tickMs, Math.max(1, options.timeoutMs - elapsed)));
    }
    await asking;
  } finally {
    known.stop();
    sweep.stop();
    await browser.close();
  }
  return {
    rows: merge.rows(),
    interfaces,
    swept: options.sweep ? subnets.map((subnet) => subnet.text) : [],
    skipped: options.sweep ? skipped : [],
    problems: [...problems],
    milliseconds: Math.round(performance.now() - began),
  };
}

/**
 * Whether an agent announced itself from a link-local address, as it does without a DHCP lease. It is unreachable from
 * here, but its announcement still shows the problem.
 */
function isStrandedAgent(sighting: Sighting): boolean {
  return sighting.kind === 'service' && sighting.agent !== null && sighting.address.startsWith('169.254.');
}

/**
 * Sends mDNS reverse lookups for every address of the subnets, in a few packets, without connecting to any host. Stock
 * Debian and Raspberry Pi OS announce no service, but answer these lookups.
 */
async function askNames(browser: MdnsBrowser, subnets: readonly Subnet[], signal: AbortSignal): Promise<void> {
  for (let round = 0; round < 2; round += 1) {
    const names = subnets.flatMap((subnet) => subnet.hosts.map(reverseName));
    for (let at = 0; at < names.length; at += questionsPerPacket) {
      if (signal.aborted) return;
      browser.query(names.slice(at, at + questionsPerPacket).map((name) => ({ name, type: 'PTR' })));
      await wait(packetGapMs);
    }
    // Multicast packets get lost, above all on Wi-Fi. A second round is enough for most hosts.
    await wait(1_000);
  }
}

function serviceSightings(service: ServiceSighting): readonly Sighting[] {
  const agent = service.type === ROBONET_SERVICE ? (decodeTxt(service.txt) ?? null) : null;
  return [
    { kind: 'service', address: service.from, type: service.type, host: service.host, port: service.port, agent },
  ];
}

function recordSightings(records: readonly MdnsRecord[], from: string): readonly Sighting[] {
  return records.flatMap((record): readonly Sighting[] => {
    if (record.type === 'A')
      return record.data === from
        ? [{ kind: 'name', address: from, name: record.name }]
        : [{ kind: 'heard', address: from }];
    if (record.type !== 'PTR') return [];
    const address = addressOfReverse(record.name);
    // Accept a record only from the address that it describes.
    return address !== null && address === from
      ? [{ kind: 'name', address, name: record.data }]
      : [{ kind: 'heard', address: from }];
  });
}
