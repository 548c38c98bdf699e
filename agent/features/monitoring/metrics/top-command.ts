/** `robonet top`. */
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { Palette } from '#core/node/command-line/palette.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { formatValue, type MetricName } from './public/catalog.ts';
import type { NodeMetrics } from './contract.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { nameWorkloads } from './workloads.ts';

const COLUMNS: readonly (readonly [heading: string, MetricName])[] = [
  ['CPU', 'cpu'],
  ['MEM', 'memory'],
  ['DISK', 'disk'],
  ['TEMP', 'temperature'],
  ['NET IN', 'network_in'],
  ['NET OUT', 'network_out'],
  ['TASKS', 'tasks'],
];
const SORT_KEYS: Readonly<Record<string, string>> = { n: 'name', c: 'cpu', m: 'memory', d: 'disk', t: 'temperature' };
/** The escape sequence that switches to the terminal's alternate screen, and turns off the cursor and line wrapping. */
const ENTER_SCREEN = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const LEAVE_SCREEN = '\u001b[?7h\u001b[?25h\u001b[?1049l';

export async function showTop(
  invocation: Invocation,
  { output, signal: interrupted }: VerbContext,
): Promise<undefined> {
  const client = clientFor(invocation);
  let sort = invocation.text('sort') ?? 'name';
  let { nodes } = await client.call('metrics.current', {}, { signal: interrupted });
  if (!output.interactive || invocation.flag('once')) {
    output.document('top', { nodes: sorted(nodes, sort) });
    output.line(...table(sorted(nodes, sort), output.palette));
    return undefined;
  }

  const quit = new AbortController();
  const signal = AbortSignal.any([interrupted, quit.signal]);
  let failure = '';
  const draw = (): void => {
    const up = nodes.filter(({ stale }) => !stale).length;
    const title = `${new Date(systemClock.wall()).toTimeString().slice(0, 8)}  ${failure || `${String(up)} of ${String(nodes.length)} nodes answer`}`;
    const keys = output.palette.dim('sort: n name, c cpu, m memory, d disk, t temperature; q quits');
    const lines = [title, keys, ...table(sorted(nodes, sort), output.palette)].slice(
      0,
      process.stdout.rows || undefined,
    );
    output.raw(`\u001b[H${lines.join('\u001b[K\r\n')}\u001b[K\u001b[J`);
  };
  const onKey = (key: Buffer): void => {
    if (/[q\u0003]/.test(key.toString())) quit.abort();
    sort = SORT_KEYS[key.toString()] ?? sort;
    draw();
  };
  if (process.stdin.isTTY) process.stdin.setRawMode(true).on('data', onKey);
  output.raw(ENTER_SCREEN);
  try {
    while (!signal.aborted) {
      draw();
      try {
        await systemClock.sleep(LIMITS.currentMs, { signal });
        ({ nodes } = await client.call('metrics.current', {}, { signal }));
        failure = '';
      } catch (error) {
        if (!isFault(error) && !signal.aborted) throw error;
        failure = output.palette.bad('the agent does not answer; retrying');
      }
    }
  } finally {
    output.raw(LEAVE_SCREEN);
    if (process.stdin.isTTY) process.stdin.off('data', onKey).setRawMode(false).pause();
  }
  return undefined;
}

function sorted(nodes: readonly NodeMetrics[], sort: string): readonly NodeMetrics[] {
  const valueOf = ({ values, stale }: NodeMetrics): number => (stale ? -1 : (values[sort] ?? -1));
  return nodes.toSorted((a, b) => valueOf(b) - valueOf(a) || a.name.localeCompare(b.name, 'en', { numeric: true }));
}

function table(nodes: readonly NodeMetrics[], paint: Palette): readonly string[] {
  const running = nodes.map(({ workloads = [] }) =>
    printable(nameWorkloads(workloads.filter(({ kind }) => kind !== 'task'))),
  );
  const isAnyRunning = running.some((text) => text !== '');
  const rows = nodes.map(({ name, liveness, stale, values }, index) => {
    const failed = values['failed_services'] ?? 0;
    const warnings = [
      values['under_voltage'] === 1 && 'under-voltage',
      values['overheating'] === 1 && 'hot',
      failed > 0 && `${String(failed)} failed service${failed === 1 ? '' : 's'}`,
    ].filter((text) => text !== false);
    const state = stale
      ? paint.bad(liveness === 'up' ? 'no answer' : liveness)
      : warnings.length > 0
        ? paint.warn(warnings.join(', '))
        : paint.good('up');
    return [
      printable(name),
      ...COLUMNS.map(([, metric]) => formatValue(metric, stale ? null : values[metric])),
      state,
      ...(isAnyRunning ? [running[index] ?? ''] : []),
    ];
  });
  return renderTable(
    [
      'NAME',
      ...COLUMNS.map(([heading]) => ({ heading, align: 'right' as const })),
      'STATE',
      ...(isAnyRunning ? ['ALSO RUNNING'] : []),
    ],
    rows,
    paint.dim,
  );
}
