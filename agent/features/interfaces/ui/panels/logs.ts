/** The events and log lines of all nodes. */
import { textOf } from '#agent/features/monitoring/logs/public/outages.ts';
import type { Line } from '#agent/features/monitoring/logs/public/line.ts';
import type { Tone } from '#agent/platform/contract/panel.ts';
import { type Blocks, type CorePanel, nodeLink, time } from './shared.ts';

const LINES = 200;
const TONES: Readonly<Record<string, Tone>> = { debug: 'muted', info: 'muted', notice: 'active', warning: 'warning' };

export const timelinePanel: CorePanel = {
  id: 'timeline',
  title: 'Timeline',
  async load({ api }) {
    const { lines, unreachable } = await api.call('logs.timeline', { limit: LINES });
    const withoutCodes = lines.map((line) => ({ ...line, text: textOf(line) }));
    return blocksOf('Latest events', { lines: withoutCodes, unreachable });
  },
};

export const logsPanel: CorePanel = {
  id: 'logs',
  title: 'Logs',
  search: 'Search all nodes',
  load: async ({ api, query }) =>
    blocksOf('Latest lines', await api.call('logs.search', { text: query, limit: LINES })),
};

function blocksOf(
  title: string,
  { lines, unreachable }: { readonly lines: readonly Line[]; readonly unreachable: readonly string[] },
): Blocks {
  const missing = {
    tone: 'warning',
    text: `No answer from ${unreachable.join(', ')}.`,
    next: 'Only lines that were copied to peers are shown.',
  } as const;
  const rows = lines.toReversed().map(({ node, level, at, text }) => ({
    cells: [nodeLink(node), { text: level, tone: TONES[level] ?? 'critical' }, time(at), text],
  }));
  return [
    { kind: 'notices', notices: unreachable.length === 0 ? [] : [missing] },
    { kind: 'table', title, columns: ['Node', 'Level', 'When', 'Message'], rows, empty: 'Nothing was found.' },
  ];
}
