/**
 * The benchmark's results as plain text: absolute figures of this machine, and the ratios that carry meaning elsewhere.
 */
import { renderTable } from '#core/terminal/table.ts';
import type { ColonizeRow } from './colonize/run.ts';
import type { FootprintRow } from './footprint/run.ts';
import type { Spread } from './membership/cluster.ts';
import type { MembershipRow } from './membership/run.ts';
import type { StorageRow } from './storage/run.ts';
import { OTHER_BUILD, type WireRow } from './wire/run.ts';
import type { DispatchRow } from './work/dispatch.ts';
import type { ScatterRow } from './work/scatter.ts';
import type { WorkRow } from './work/run.ts';

const RIGHT = 'right';

/**
 * Formats the membership results: the milliseconds until the first and all agents saw each change, and what an idle
 * agent sends.
 */
export function membershipTable(rows: readonly MembershipRow[]): string {
  const times = ({ firstMs, allMs }: Spread): string => `${String(Math.round(firstMs))} / ${String(Math.round(allMs))}`;
  return text(
    'Membership: first / all know, ms; idle, per agent and second (medians)',
    ['agents', 'system', 'joined', 'killed', 'silent', 'packets', 'bytes', 'CPU %'].map((heading) =>
      heading === 'system' ? { heading } : { heading, align: RIGHT },
    ),
    rows.map((row) => [
      String(row.agents),
      row.system,
      times(row.joined),
      times(row.killed),
      times(row.silent),
      row.packetsPerSecond.toFixed(1),
      String(Math.round(row.bytesPerSecond)),
      row.cpuPercent.toFixed(2),
    ]),
  );
}

/**
 * Formats the wire results, with ratios to HTTP/1.1 + JSON and to NATS in the same case and run. A ratio above 1 means
 * faster or cheaper.
 */
export function wireTable(rows: readonly WireRow[]): string {
  const peer = (row: WireRow, name: string): WireRow | undefined =>
    rows.find((other) => other.system.startsWith(name) && other.bytes === row.bytes && other.inFlight === row.inFlight);
  const ratio = (value: number | undefined): string => (value === undefined ? '' : value.toFixed(1));
  const cells = rows
    .toSorted((a, b) => b.inFlight - a.inFlight || a.bytes - b.bytes)
    .map((row) => {
      const http = peer(row, 'HTTP');
      const nats = peer(row, 'NATS');
      const other = peer(row, OTHER_BUILD);
      return [
        String(row.bytes),
        String(row.inFlight),
        row.system,
        Math.round(row.perSecond).toString(),
        row.cpuUsPerCall.toFixed(1),
        row.p50Ms.toFixed(2),
        row.p99Ms.toFixed(2),
        ratio(http && row.perSecond / http.perSecond),
        ratio(http && http.cpuUsPerCall / row.cpuUsPerCall),
        ratio(nats && row.perSecond / nats.perSecond),
        ratio(nats && nats.cpuUsPerCall / row.cpuUsPerCall),
        other === undefined ? '' : (row.perSecond / other.perSecond).toFixed(2),
      ];
    });
  return text(
    'Wire: request with answer, two processes on loopback, medians',
    [
      ...['bytes', 'in flight'].map((heading) => ({ heading, align: RIGHT }) as const),
      { heading: 'system' },
      ...[
        'per second',
        'CPU µs each',
        'p50 ms',
        'p99 ms',
        '× HTTP rate',
        '× HTTP CPU',
        '× NATS rate',
        '× NATS CPU',
        '× other build',
      ].map((heading) => ({ heading, align: RIGHT }) as const),
    ],
    cells,
  );
}

export function colonizeTable(rows: readonly ColonizeRow[]): string {
  return text(
    'Colonize: blank hosts to confirmed members, beside the same steps one host after another with ssh and scp',
    [
      { heading: 'hosts', align: RIGHT },
      { heading: 'transport' },
      { heading: 'compression' },
      { heading: 'provision, s', align: RIGHT },
      { heading: 'ssh + scp, s', align: RIGHT },
      { heading: 'ratio', align: RIGHT },
    ],
    rows.map((row) => [
      String(row.hosts),
      row.transport,
      row.compression,
      row.provisionSeconds.toFixed(1),
      row.scpSeconds.toFixed(1),
      (row.scpSeconds / row.provisionSeconds).toFixed(1),
    ]),
  );
}

export function storageTable(rows: readonly StorageRow[]): string {
  return text(
    'Storage: what an idle node writes in a day',
    ['peers', 'voters', 'MB written', 'confirmations', 'MB at the device', 'budget, MB'].map(
      (heading) => ({ heading, align: RIGHT }) as const,
    ),
    rows.map((row) => [
      String(row.peers),
      String(row.voters),
      (row.bytesPerDay / 1e6).toFixed(1),
      String(Math.round(row.confirmationsPerDay)),
      (row.deviceBytesPerDay / 1e6).toFixed(1),
      (row.budgetBytesPerDay / 1e6).toFixed(1),
    ]),
  );
}

export function workTable(rows: readonly WorkRow[]): string {
  return text(
    'Work: choosing nodes, reading sentences',
    [{ heading: 'what' }, { heading: 'measured' }],
    rows.map(({ what, value }) => [what, value]),
  );
}

export function dispatchTable(rows: readonly DispatchRow[]): string {
  return text(
    'Dispatch: `true` on hosts of one LAN, start to end of everything',
    [
      { heading: 'where' },
      { heading: 'how' },
      { heading: 'commands', align: RIGHT },
      { heading: 'ms', align: RIGHT },
      { heading: 'commands/s', align: RIGHT },
    ],
    rows.map(({ what, how, commands, ms }) => [
      what,
      how,
      String(commands),
      ms.toFixed(0),
      ((1_000 * commands) / ms).toFixed(1),
    ]),
  );
}

export function scatterTable(rows: readonly ScatterRow[]): string {
  return text(
    'Scatter: every node of one mesh asked at one time, until the last answer',
    ['what', 'nodes', 'answered', 'ms', 'slowest', 'CPU ms, all nodes'].map((heading, at) => ({
      heading,
      ...(at === 0 ? {} : { align: RIGHT }),
    })),
    rows.map(({ what, nodes, answered, ms, worstMs, cpuMs }) => [
      what,
      ...[nodes, answered, ms, worstMs, cpuMs].map((value) => value.toFixed(0)),
    ]),
  );
}

export function footprintTable(rows: readonly FootprintRow[]): string {
  return text(
    'Footprint, beside bare Node of the same version',
    [
      { heading: 'what' },
      { heading: 'value', align: RIGHT },
      { heading: 'unit' },
      { heading: 'bare Node', align: RIGHT },
    ],
    rows.map((row) => [
      row.what,
      row.value.toFixed(row.value < 10 ? 2 : 1),
      row.unit,
      row.bareNode === null ? '' : row.bareNode.toFixed(1),
    ]),
  );
}

function text(
  title: string,
  columns: Parameters<typeof renderTable>[0],
  cells: readonly (readonly string[])[],
): string {
  return `\n${title}\n\n${renderTable(columns, cells).join('\n')}\n`;
}
