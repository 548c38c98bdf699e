/** The page of one node: its facts and charts. */
import { findNode } from '#agent/cli/find-node.ts';
import { isRestricted, machineWords, roleWords, trustWords } from '#agent/cli/node-text.ts';
import { describeMetric, isPluginMetric, type SeriesName } from '#agent/features/monitoring/metrics/public/catalog.ts';
import type { History } from '#agent/features/monitoring/metrics/contract.ts';
import type { Action, Chart, Details, PanelRequest, Unit } from '#agent/platform/contract/panel.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { remoteActions } from './node-actions.ts';
import { verifyActions } from './add-node.ts';
import { type Blocks, failureBlock, SEVERITY_TONES, type Snapshot, stateOf, time } from './shared.ts';
import { absenceAction } from './absence-action.ts';

const POINTS = 240;
const POINTS_MIN = 20;

type ChartSpec = readonly [title: string, unit: Unit, ...metrics: SeriesName[]];

const CHARTS: readonly ChartSpec[] = [
  ['CPU', 'percent', 'cpu', 'agent_cpu'],
  ['Memory', 'percent', 'memory'],
  ['Network', 'bytes/s', 'network_in', 'network_out'],
  ['Disk I/O', 'bytes/s', 'disk_read', 'disk_write'],
  ['Disk usage', 'percent', 'disk'],
  ['Temperature', 'celsius', 'temperature'],
  ['Power', 'watts', 'power'],
  ['Load', 'count', 'load'],
  ['Agent memory', 'bytes', 'agent_memory'],
];

export async function nodePage({ api, status, sinceMs }: PanelRequest & Snapshot, name: string): Promise<Blocks> {
  const node = findNode(status, name);
  const open = node.conditions.filter(({ until }) => until === null);
  const absence = (await api.call('status.absences', {})).find(({ aid }) => aid === node.aid);
  const charts = await api
    .call('metrics.history', { node: node.aid, sinceMs, points: POINTS })
    .then(chartsOf, (error: unknown) => [failureBlock(error)]);
  return [
    {
      kind: 'notices',
      notices: open.map(({ severity, text }) => ({ tone: SEVERITY_TONES[severity], text, next: '' })),
    },
    details(node, [...remoteActions(api, node), ...(node.voter ? [] : [absenceAction(node, absence?.forMs ?? 0)])]),
    { kind: 'toolbar', links: [{ label: 'Interfaces', panel: 'interfaces', item: node.name }] },
    ...charts,
  ];
}

function chartsOf({ times, series }: History): Blocks {
  // A history that is shorter than the range starts at its first sample, so that it stays readable.
  const first = Math.min(
    times.findIndex((_, index) => series['memory']?.[index] != null),
    times.length - POINTS_MIN,
  );
  const shown = <Value>(values: readonly Value[] = []): readonly Value[] => values.slice(Math.max(0, first));
  const charts = [...CHARTS, ...pluginCharts(series)].map(([title, unit, ...names]): Chart => {
    const measured = names.filter((name) => series[name]?.some((value) => value !== null));
    return {
      kind: 'chart',
      title,
      unit,
      times: shown(times),
      series: measured.map((name) => ({ label: describeMetric(name).title, values: shown(series[name]) })),
    };
  });
  // The first chart stays when it is empty, so that another time range can be chosen.
  return charts.filter((chart, index) => index === 0 || chart.series.length > 0);
}

/** One for each metric, with a line for each row of its query. */
function pluginCharts(series: History['series']): readonly ChartSpec[] {
  const byMetric = Map.groupBy(
    Object.keys(series).filter(isPluginMetric),
    (name) => name.replace(/:.*/s, '') as SeriesName,
  );
  return [...byMetric].map(([metric, names]) => {
    const { title, unit } = describeMetric(metric);
    return unit === 'seconds' || unit === 'flag' ? [`${title} (${unit})`, 'count', ...names] : [title, unit, ...names];
  });
}

function details(node: NodeView, more: readonly Action[]): Details {
  const { name, aid, capabilities } = node;
  const labels = Object.entries(capabilities?.labels ?? {}).map((label) => label.join('='));
  const drain: Action =
    capabilities?.drain === undefined
      ? {
          label: 'Drain',
          method: 'drain',
          input: { node: aid, isOver: false },
          confirm: `Take ${name} out of service? Its work moves to other nodes.`,
        }
      : { label: 'Return to service', method: 'drain', input: { node: aid, isOver: true } };
  return {
    kind: 'details',
    title: 'Details',
    entries: [
      ['State', stateOf(node)],
      ['Role', roleWords(node)],
      ['Address', node.address],
      ['Connected through', node.via ?? null],
      ['Last seen', node.self ? 'now' : time(node.lastSeen)],
      ['Hardware', machineWords(node)],
      ['System', capabilities && `${capabilities.os}, agent ${capabilities.agentVersion}`],
      ['Fingerprint', { text: node.fingerprint, code: true }],
      ['Trust', isRestricted(node) ? { text: trustWords(node), link: { panel: 'trust', item: name } } : null],
      ['Skills', capabilities?.skills.join(', ') || null],
      ['Labels', labels.join(', ') || null],
      ...(capabilities?.devices ?? []).map(
        ({ kind, path, name: model, stableNames: [text = path] }) =>
          [`${model || kind} (${path})`, { text, code: true }] as const,
      ),
    ],
    actions: [...verifyActions(node), drain, ...more],
  };
}
