/** Turns the results of the probes (doctor.ts) and the mesh's status into findings with a next step. Pure. */
import { isRemote } from '#agent/platform/peers/remote.ts';
import { endWords, type LastEnd } from '#agent/api/last-end.ts';
import type { Finding, FindingLevel } from './report.ts';
import type { MulticastProbe } from '#agent/features/cluster/discovery/public/discovery.ts';
import type { Reach } from './reach.ts';
import { EARLIEST_WALL } from '#core/time/majority.ts';
import { isAsleep } from '../health/problems.ts';
import { uncheckedText, type Verdict } from '#agent/features/cluster/status/public/verdict.ts';
import { formatHostPort } from '#core/terminal/address.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { TIMING_PROFILES, timingFaults } from '#mesh/consensus/config/timing.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import type { InterfaceVerdict } from '#provisioner/network/interfaces.ts';

/** The result of one TCP probe. */
export interface Attempt {
  /** A node's name, or the address a person typed. */
  readonly subject: string;
  readonly fingerprint: string | null;
  readonly host: string;
  readonly port: number;
  readonly reach: Reach;
  /** The round-trip time over the authenticated link, in milliseconds, or null if there is no link. */
  readonly linkMs: number | null;
  /** Whether the mesh counts the node as online, so that other nodes reach it. */
  readonly isUp: boolean;
  /** The member that relays the link. */
  readonly via?: string | undefined;
}

/** Measurements of the state folder. */
export interface DiskFacts {
  readonly path: string;
  readonly exists: boolean;
  /** The system's error code and message if the folder cannot be written, and otherwise null. */
  readonly fault: { readonly code: string | null; readonly text: string } | null;
  readonly freeBytes: number | null;
  readonly fsyncMs: number | null;
}

export interface Examination {
  readonly selfName: string;
  /** Whether each network interface is usable, and why. Null while the discovery feature is not running. */
  readonly verdicts: readonly InterfaceVerdict[] | null;
  /** The mesh-wide problems; null when the agent is not running. */
  readonly verdict: Verdict | null;
  /** The result of the multicast probe, or null if discovery is switched off. */
  readonly probe: MulticastProbe | null;
  readonly attempts: readonly Attempt[];
  readonly disk: DiskFacts;
  /** The mesh's status, or null when the agent is not running. */
  readonly status: StatusView | null;
  /** The fault that ended the agent, if it is not running. */
  readonly ended: LastEnd | null;
  readonly binding: string | null;
  readonly wall: number;
}

const FSYNC_SLOW_MS = 500;
const FREE_BYTES_MIN = 64 * 1024 * 1024;

/** All findings, from the lowest network layer up. */
export function examine(facts: Examination): readonly Finding[] {
  return [
    ...interfaces(facts),
    ...multicast(facts),
    ...peers(facts),
    ...mesh(facts),
    ...timing(facts),
    ...versions(facts),
    ...machine(facts),
    ...problems(facts),
  ];
}

function finding(
  check: string,
  subject: string,
  level: FindingLevel,
  text: string,
  next: string | null = null,
): Finding {
  return { check, subject, level, text, next };
}

/** On one of several voters, compares disk and link latency with the mesh's timing (C-74). It is one sample, so the finding is only a hint. */
function timing({ status, disk, attempts }: Examination): readonly Finding[] {
  const voters = status?.nodes.filter(({ voter }) => voter) ?? [];
  if (status?.mesh == null || disk.fsyncMs === null || voters.length < 2 || !voters.some(({ self }) => self)) return [];
  const profile = status.mesh.timing;
  const trips = attempts
    .filter(({ fingerprint }) => voters.some((voter) => voter.fingerprint === fingerprint))
    .map(({ linkMs }) => linkMs ?? 0);
  const faults = timingFaults(TIMING_PROFILES[profile], {
    fsyncMs: Math.round(disk.fsyncMs),
    roundTripMs: Math.round(Math.max(0, ...trips)),
  });
  if (faults.length === 0) return [finding('timing', profile, 'ok', "this voter's disk and network are fast enough")];
  const next =
    'If this persists it causes needless elections. Move the vote to a faster machine: `robonet voters add NODE`, then `robonet voters remove NODE`.';
  return [finding('timing', profile, 'notice', `this voter was recently too slow: ${faults.join('; ')}`, next)];
}

/** The name of the check under which a problem code is listed, for the codes that have their own. */
const CHECKS: Readonly<Record<string, string>> = { CLOCK_WRONG: 'clock', STATE_DEGRADED: 'identity' };
/** The problem codes that `interfaces` and `mesh` already report for this node. */
const EXAMINED = ['NO_INTERFACE', 'UNJOINED'];

function problems({ verdict, status }: Examination): readonly Finding[] {
  if (verdict === null) return [];
  const conditions = status?.self.conditions.map(({ kind }) => kind) ?? [];
  const found = verdict.problems.flatMap(({ code, severity, text, next, node, nodes }) => {
    const isOwn = node === status?.self.name;
    const condition = isOwn ? conditions.find((kind) => kind === code.toLowerCase().replaceAll('_', '-')) : undefined;
    if (condition !== undefined) return [finding('condition', condition, severity, text, next)];
    return EXAMINED.includes(code) && nodes.includes(status?.self.name ?? '')
      ? []
      : [finding(CHECKS[code] ?? 'problem', code, severity, text, next)];
  });
  const unknown = uncheckedText(verdict.unchecked);
  return unknown === null ? found : [...found, finding('problem', 'other nodes', 'notice', unknown)];
}

function interfaces({ verdicts, status }: Examination): readonly Finding[] {
  if (verdicts === null) return [];
  const rows = verdicts.map((verdict) => finding('interface', verdict.name, 'ok', verdict.text));
  // A node may reach the others only through a VPN.
  if (
    verdicts.some((verdict) => verdict.used) ||
    status?.nodes.some(({ self, link }) => !self && link === 'open') === true
  )
    return rows;
  const text = 'no usable interface is on a LAN, so no other node can be discovered or reached';
  return [
    ...rows,
    finding(
      'interface',
      'all',
      'critical',
      text,
      'Plug in a cable, bring an interface up, or list one under `interfaces` in the configuration.',
    ),
  ];
}

function multicast({ probe, verdicts }: Examination): readonly Finding[] {
  if (verdicts === null) return [];
  if (probe === null)
    return [
      finding(
        'multicast-out',
        'all',
        'notice',
        'discovery is disabled in the configuration; nodes use only `peers` and known addresses',
      ),
    ];
  return probe.interfaces.flatMap(({ name, looped, heard }) => [
    looped
      ? finding('multicast-out', name, 'ok', 'this machine received its own multicast query')
      : finding(
          'multicast-out',
          name,
          'critical',
          'this machine did not receive its own multicast query: something on it drops multicast DNS (UDP port 5353)',
          'Check the local firewall (`nft list ruleset`) and allow UDP 5353 to 224.0.0.251.',
        ),
    heard > 0
      ? finding(
          'multicast-in',
          name,
          'ok',
          `received multicast DNS from ${String(heard)} other machine${heard === 1 ? '' : 's'}`,
        )
      : finding(
          'multicast-in',
          name,
          'notice',
          'received no multicast DNS from other machines',
          'If there are other machines, check for Wi-Fi client isolation, IGMP snooping without a querier, or separate VLANs.',
        ),
  ]);
}

function peers(facts: Examination): readonly Finding[] {
  const answered = new Set(
    facts.probe?.answered.flatMap((agent) => [agent.properties.fingerprint, agent.address]) ?? [],
  );
  return facts.attempts.flatMap((attempt) => {
    const place = formatHostPort(attempt.host, attempt.port);
    const unicast = unicastFinding(attempt, place);
    const inSight =
      facts.probe === null ||
      answered.has(attempt.host) ||
      (attempt.fingerprint !== null && answered.has(attempt.fingerprint));
    if (inSight || attempt.via !== undefined) return [unicast];
    const works = attempt.reach.kind === 'open' || attempt.linkMs !== null;
    return [
      unicast,
      works
        ? finding(
            'multicast-peer',
            attempt.subject,
            'warning',
            `multicast blocked between ${facts.selfName} and ${attempt.subject}, unicast works`,
            'This matters only when an address changes. To fix it, allow UDP 5353 multicast between the two (check Wi-Fi client isolation, IGMP snooping, VLANs and firewalls).',
          )
        : finding(
            'multicast-peer',
            attempt.subject,
            'warning',
            `${attempt.subject} does not respond to multicast either`,
            'Check that it is powered on and on the same network.',
          ),
    ];
  });
}

function unicastFinding({ subject, reach, linkMs, port, isUp, via }: Attempt, place: string): Finding {
  if (via !== undefined)
    return finding(
      'unicast',
      subject,
      'warning',
      `TCP port ${String(port)} of ${subject} at ${place} is blocked, so ${via} relays the link`,
      `Allow TCP port ${String(port)} between both machines. If one is at another site, mark it with \`robonet node remote\`.`,
    );
  if (linkMs !== null)
    return finding('unicast', subject, 'ok', `connected to ${subject} at ${place}, round trip ${linkMs.toFixed(1)} ms`);
  switch (reach.kind) {
    case 'open':
      return finding(
        'unicast',
        subject,
        'ok',
        `TCP port ${String(port)} of ${subject} at ${place} is open (${String(reach.tookMs)} ms)`,
      );
    case 'refused':
      return finding(
        'unicast',
        subject,
        'critical',
        `TCP port ${String(port)} of ${subject} at ${place} refused the connection: the machine is up, but no agent is listening`,
        'Run `robonet status` on that machine; it may use a different port.',
      );
    case 'silent':
      return finding(
        'unicast',
        subject,
        'critical',
        isUp
          ? `TCP port ${String(port)} of ${subject} at ${place} is blocked: no response within ${formatDuration(reach.waitedMs)}, although other members reach it`
          : `TCP port ${String(port)} of ${subject} at ${place} is blocked or the machine is off: no response within ${formatDuration(reach.waitedMs)}`,
        `Allow TCP port ${String(port)} in the firewalls on and between both machines.`,
      );
    case 'unreachable':
      return finding(
        'unicast',
        subject,
        'critical',
        `${subject} at ${place} cannot be reached: ${reach.why}`,
        'Check the address, the cable and the routes.',
      );
  }
}

function mesh({ status, ended }: Examination): readonly Finding[] {
  if (status === null) {
    const silent = 'the agent is not running, so this machine is offline in the mesh';
    if (ended === null)
      return [finding('mesh', 'agent', 'critical', silent, 'Start it with `sudo robonet agent start`.')];
    return [finding('mesh', 'agent', 'critical', `${silent}; ${endWords(ended)}`, ended.next)];
  }
  const rows: Finding[] = [];
  if (status.state === 'member')
    rows.push(
      finding(
        'mesh',
        status.mesh?.name ?? 'mesh',
        'ok',
        `member of ${status.mesh?.name ?? 'a mesh'} with ${String(status.nodes.length)} node${status.nodes.length === 1 ? '' : 's'}`,
      ),
    );
  else
    rows.push(
      finding(
        'mesh',
        status.self.name,
        status.state === 'unjoined' ? 'notice' : 'warning',
        status.stateReason ?? `this node is ${status.state}`,
        status.state === 'unjoined'
          ? 'Create a mesh with `robonet init NAME`, or join one with `robonet join`.'
          : 'Run `robonet status` for the next step.',
      ),
    );
  for (const node of status.nodes) {
    if (node.self || isAsleep(node)) continue;
    if (isRemote(status.self) ? node.voter : isRemote(node)) rows.push(otherSite(node));
    else if (!isRemote(status.self) && node.liveness !== 'up' && node.address === null) rows.push(noAddress(node));
  }
  return rows;
}

function otherSite({ name, liveness, link, via }: NodeView): Finding {
  if (link === 'open')
    return finding('unicast', name, 'ok', `connected to ${name}${via === undefined ? '' : ` through ${via}`}`);
  if (liveness === 'up' && link === 'none') return finding('unicast', name, 'ok', `${name} is online at another site`);
  return finding(
    'unicast',
    name,
    'warning',
    `${name} is at another site, and not connected`,
    'Check the power and internet there, the forwarded port, and `robonet config get public_addresses`.',
  );
}

function noAddress(node: NodeView): Finding {
  return finding(
    'unicast',
    node.name,
    'warning',
    `no known address for ${node.name}: it is ${node.liveness} and does not respond to multicast`,
    'Power it on, or add its address to `peers` in the configuration.',
  );
}

function versions({ status }: Examination): readonly Finding[] {
  const own = status?.self.capabilities?.agentVersion;
  const others =
    status?.nodes.filter(
      (node) => !node.self && node.capabilities !== null && node.capabilities.agentVersion !== own,
    ) ?? [];
  if (own === undefined) return [];
  if (others.length === 0) return [finding('version', own, 'ok', `every visible node runs version ${own}`)];
  return others.map((node) =>
    finding(
      'version',
      node.name,
      'notice',
      `${node.name} runs version ${node.capabilities?.agentVersion ?? 'unknown'}, this node ${own}`,
      'Update the older node with `sudo robonet update`.',
    ),
  );
}

function diskFault(
  { code, text }: NonNullable<DiskFacts['fault']>,
  freeBytes: number | null,
): readonly [string, string] {
  switch (code) {
    case 'ENOSPC':
    case 'EDQUOT':
      return [
        `state cannot be written: the disk is full${freeBytes === null ? '' : ` (${formatBytes(freeBytes)} free)`}`,
        'Free some space (`df -h`, `journalctl --vacuum-size=50M`). The service then restarts the agent.',
      ];
    case 'EACCES':
      return [`state cannot be read: ${text}`, 'Run the same command with sudo.'];
    default:
      return [
        `state cannot be written: ${text}`,
        'Check `dmesg` and the mount options. An SD card that turns read-only is usually worn out.',
      ];
  }
}

function machine({ disk, verdict, binding, wall }: Examination): readonly Finding[] {
  const rows: Finding[] = [];
  const year = String(new Date(wall).getUTCFullYear());
  if (verdict === null && wall < EARLIEST_WALL)
    rows.push(
      finding(
        'clock',
        'wall clock',
        'critical',
        `the clock is set to the year ${year}, so invitations appear expired or not yet valid`,
        'Enable network time (`timedatectl set-ntp true`), or fit a clock battery.',
      ),
    );
  else if (verdict?.problems.some(({ code }) => code === 'CLOCK_WRONG') !== true)
    rows.push(finding('clock', 'wall clock', 'ok', `the clock is plausible (year ${year})`));
  if (binding !== null) rows.push(finding('identity', 'hardware binding', 'ok', binding));
  if (!disk.exists)
    rows.push(finding('disk', disk.path, 'notice', 'no state yet: the agent has never run on this machine'));
  else if (disk.fault !== null)
    rows.push(finding('disk', disk.path, 'critical', ...diskFault(disk.fault, disk.freeBytes)));
  else if (disk.freeBytes !== null && disk.freeBytes < FREE_BYTES_MIN)
    rows.push(
      finding(
        'disk',
        disk.path,
        'critical',
        `only ${formatBytes(disk.freeBytes)} free`,
        'Free some disk space; the journals need room to grow.',
      ),
    );
  else if (disk.fsyncMs !== null && disk.fsyncMs > FSYNC_SLOW_MS)
    rows.push(
      finding(
        'disk',
        disk.path,
        'warning',
        `syncing one block to disk took ${String(Math.round(disk.fsyncMs))} ms`,
        'The card is worn or very slow. Replace it if the agent starts too slowly.',
      ),
    );
  else
    rows.push(
      finding(
        'disk',
        disk.path,
        'ok',
        `writable, ${disk.freeBytes === null ? 'free space unknown' : `${formatBytes(disk.freeBytes)} free`}, fsync ${disk.fsyncMs === null ? '' : `${disk.fsyncMs.toFixed(1)} ms`}`.trim(),
      ),
    );
  return rows;
}
