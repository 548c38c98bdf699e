/** `robonet node NAME`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import {
  closedWords,
  conditionWords,
  machineWords,
  onlineWords,
  roleWords,
  rttWords,
  trustWords,
} from '#agent/cli/node-text.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import type { ClosedView, Condition, NodeView } from '#mesh/node/state/views.ts';
import type { DiskWrites } from '#agent/features/cluster/hardware/contract.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';

/** Finds a closed identity. A current node takes precedence, because a successor may have the same name. */
function findClosed(status: StatusAnswer, text: string): ClosedView | undefined {
  const wanted = text.toLowerCase();
  const means = ({ name, aid, fingerprint }: Pick<NodeView, 'name' | 'aid' | 'fingerprint'>): boolean =>
    [name, aid, fingerprint].some((handle) => handle.toLowerCase() === wanted);
  return status.nodes.some(means) ? undefined : status.closed.find(means);
}

export async function showNode(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const status = await client.call('status', {}, { signal });
  const closed = findClosed(status, invocation.argument(0) ?? '');
  if (closed !== undefined) {
    output.document('closed-node', closed);
    output.line(closedWords(closed));
    output.note('A closed identity cannot rejoin. `robonet nodes` lists all closed identities.');
    return undefined;
  }
  const node = findNode(status, invocation.argument(0) ?? '');
  const ping = await measure(client, node, invocation.number('ping') ?? 0, signal);
  const diskWrites = await diskWritesOf(client, node, signal);
  output.document('node', { ...node, ...(ping && { ping }), ...(diskWrites && { diskWrites }) });
  const now = systemClock.wall();
  const { capabilities } = node;
  output.line(
    ...renderPairs([
      ['name', printable(node.name)],
      ['fingerprint', node.fingerprint],
      ['identity', node.aid],
      ['online', onlineWords(node, now, output.palette)],
      ['role', roleWords(node)],
      ['class', classOf(node)],
      ['trust', trustWords(node)],
      ...accessRows(node),
      ...(node.contest === null ? [] : ([['contested', output.palette.bad(printable(node.contest.text))]] as const)),
      ['address', printable(node.address ?? '-')],
      ['round trip', rttWords(node)],
      ...(ping === null
        ? []
        : ([
            [
              'pings',
              `${ping.count}: fastest ${ping.minMs.toFixed(2)} ms, median ${ping.medianMs.toFixed(2)} ms, slowest ${ping.maxMs.toFixed(2)} ms`,
            ],
          ] as const)),
      ['joined', node.joinedAt === null ? '-' : formatTimestamp(node.joinedAt)],
      ['incarnation', node.incarnation === null ? '-' : String(node.incarnation)],
      ['key', keyWords(node)],
      ...status.closed
        .filter(({ successor }) => successor?.aid === node.aid)
        .map((former) => ['replaces', closedWords(former)] as const),
      ['machine', machineWords(node)],
      ...(capabilities === null
        ? []
        : ([
            [
              'system',
              printable(`${capabilities.os}, kernel ${capabilities.kernel}, agent ${capabilities.agentVersion}`),
            ],
            ['profile', printable(capabilities.profile)],
            ['processor', printable(capabilities.cpu.model ?? '-')],
            ['graphics', printable(capabilities.gpu ?? '-')],
            [
              'storage',
              `${capabilities.storage.kind}, ${formatBytes(capabilities.storage.bytes)}, ${formatBytes(capabilities.storage.freeBytes)} free`,
            ],
            ['skills', printable(capabilities.skills.join(', ')) || '-'],
            ['MAC', printable(capabilities.macs.join(', ')) || '-'],
          ] as const)),
      ...(capabilities?.devices ?? []).flatMap(({ kind, path, name, stableNames }) => [
        ['device', printable(`${path} (${kind}) ${name}`.trim())] as const,
        ...stableNames.map((each) => ['', `  ${printable(each)}`] as const),
      ]),
      ...(diskWrites ?? []).map((each) => ['writes', printable(writesWords(each))] as const),
      ['condition', conditionWords(node, output.palette)],
    ]),
    ...node.conditions.map((condition) => `  ${conditionLine(condition, now)}`),
  );
  return undefined;
}

/** Returns a node's daily disk writes, or undefined if the node does not respond. */
async function diskWritesOf(
  client: AgentClient,
  node: NodeView,
  signal: AbortSignal,
): Promise<DiskWrites[] | undefined> {
  if (!node.self && node.liveness !== 'up') return undefined;
  return client
    .call('hardware.disk-writes', { node: node.aid }, { signal })
    .catch((error: unknown) => (isFault(error) ? undefined : Promise.reject(error)));
}

const WRITERS_SHOWN = 3;

function writesWords({ disk, bytesPerDay, measuredMs, apps }: DiskWrites): string {
  const total = `${disk}: ${formatBytes(bytesPerDay)} a day, at the rate of the last ${formatDuration(measuredMs)}`;
  const writers = apps.slice(0, WRITERS_SHOWN).map((app) => `${app.name} ${formatBytes(app.bytesPerDay)}`);
  if (apps.length > WRITERS_SHOWN) writers.push(`${apps.length - WRITERS_SHOWN} more`);
  return writers.length === 0 ? total : `${total} (${writers.join(', ')})`;
}

const RIGHT_WORDS = [
  ['read', 'query'],
  ['host', 'run tasks and hold data'],
  ['work', 'start work on others'],
  ['receivesPrompts', 'receive private prompts'],
  ['receivesAudio', 'receive audio'],
  ['receivesSecrets', 'receive secrets'],
] as const;

function accessRows({ access, self }: NodeView): readonly (readonly [string, string])[] {
  if (access == null) return [];
  const may = RIGHT_WORDS.flatMap(([right, words]) => (access.rights[right] ? [words] : []));
  const otherwise = access.rights.own ? 'run what is meant for it' : 'nothing yet';
  return [
    ['admission', access.admission],
    ['may', may.join(', ') || otherwise],
    ...(self || access.remedy === null ? [] : [['limited', printable(access.remedy)] as const]),
  ];
}

function keyWords({ rotation }: NodeView): string {
  if (rotation === null) return '-';
  return rotation === 0 ? 'original' : `rotation ${rotation}`;
}

interface PingSummary {
  readonly count: number;
  readonly minMs: number;
  readonly medianMs: number;
  readonly maxMs: number;
}

async function measure(
  client: AgentClient,
  node: NodeView,
  count: number,
  signal: AbortSignal,
): Promise<PingSummary | null> {
  const times: number[] = [];
  while (times.length < count) times.push((await client.call('ping', { node: node.aid }, { signal })).rttMs);
  times.sort((a, b) => a - b);
  const [minMs] = times;
  if (minMs === undefined) return null;
  return { count, minMs, medianMs: times[Math.floor(times.length / 2)] ?? minMs, maxMs: times.at(-1) ?? minMs };
}

function conditionLine(condition: Condition, now: number): string {
  const value =
    condition.value === null ? '' : `, now ${condition.value}${condition.unit === null ? '' : ` ${condition.unit}`}`;
  const worst =
    condition.worst === null ? '' : `, worst ${condition.worst}${condition.unit === null ? '' : ` ${condition.unit}`}`;
  const span =
    condition.until === null
      ? `for ${formatDuration(now - condition.since)}${value}`
      : `ended: ${formatTimestamp(condition.since)} to ${formatTimestamp(condition.until)}`;
  return printable(`${condition.severity} ${condition.kind}: ${condition.text} (${span}${worst})`);
}
