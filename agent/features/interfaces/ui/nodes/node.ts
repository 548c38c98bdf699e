/** The page of one node: its state, buttons, apps and charts. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { drainNode } from '#agent/features/maintenance/nodes/public/drain-changes.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { isRestricted, machineWords, roleWords, trustWords } from '#agent/cli/node-text.ts';
import { describeMetric, isPluginMetric, type SeriesName } from '#agent/features/monitoring/metrics/public/catalog.ts';
import type { History } from '#agent/features/monitoring/metrics/contract.ts';
import type { Action, Chart, Details, PanelRequest, Row, Table, Unit } from '#agent/platform/contract/panel.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { remoteActions, removeAction } from '../panels/node-actions.ts';
import { verifyActions } from '../panels/add-node.ts';
import { type Blocks, failureBlock, type Snapshot } from '../panels/shared.ts';
import { absenceAction } from './absence-action.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { isSystemSkill } from '#agent/features/maintenance/autoupdate/public/system-state.ts';
import { checkAction } from '#agent/features/maintenance/support/public/actions.ts';
import { toneCell } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { actionsOnNode } from '../apps/nodes-table.ts';
import { isOnline } from '../panels/chosen-nodes.ts';
import { powerAction } from '../panels/power-actions.ts';
import { systemUpdateAction } from '../panels/system-update-action.ts';
import {
  type Fleet,
  labelsOf,
  lastContactOf,
  pendingUpdates,
  readFleet,
  stateIn,
  systemUpdatedCell,
  versionOf,
} from './fleet.ts';
import { type HoldParts, holdParts, mayHaveWaitingChange, NO_HOLDS } from './holds.ts';
import { classAction, labelAction, renameAction } from './naming-actions.ts';
import { appsWaitingFor, nodeNotices } from './node-problems.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';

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

export async function nodePage(request: PanelRequest & Snapshot, name: string): Promise<Blocks> {
  const { api, status, sinceMs, query } = request;
  const node = findNode(status, name);
  // A remote device shows holds and charts only on request, because each refresh fetches them from that node.
  const showsCharts = !isRemote(node) || query === 'charts';
  const [fleet, charts] = await Promise.all([
    readFleet(request),
    showsCharts
      ? api
          .call('metrics.history', { node: node.aid, sinceMs, points: POINTS })
          .then(chartsOf, (error: unknown) => [failureBlock(error)])
      : [],
  ]);
  const showsHolds = isOnline(node) && (showsCharts || mayHaveWaitingChange(fleet, node));
  const holds = showsHolds ? await holdParts(api, fleet, node) : NO_HOLDS;
  const links = [
    { label: 'Wi-Fi and address', panel: 'network', item: node.name },
    { label: 'Interfaces', panel: 'interfaces', item: node.name },
    ...(showsCharts ? [] : [{ label: 'Show holds and charts', panel: 'nodes', item: name, query: 'charts' }]),
  ];
  return [
    summary(fleet, node, holds),
    { kind: 'notices', notices: nodeNotices(api, fleet, node) },
    appsTable(api, fleet, node, await appsWaitingFor(api, fleet, node)),
    { kind: 'details', title: 'Upkeep', entries: [], actions: upkeepActions(api, node) },
    { kind: 'toolbar', links },
    details(api, node, [
      ...remoteActions(api, node),
      ...(node.voter ? [] : [absenceAction(api, node, fleet.absences.get(node.aid) ?? 0)]),
      ...(fleet.nodes.length > 1 ? [removeAction(api, node)] : []),
    ]),
    ...charts,
  ];
}

function summary(fleet: Fleet, node: NodeView, holds: HoldParts): Details {
  const headlines = new Set<string | undefined>(fleet.status.problems.flatMap(({ plain }) => plain?.headline ?? []));
  return {
    kind: 'details',
    title: 'State',
    state: stateIn(fleet, node, holds.isWaiting),
    actions: holds.actions,
    entries: [
      ...holds.entries,
      ...(fleet.alerts ?? [])
        .filter(({ nodes }) => nodes.includes(node.name))
        // An alert about a problem would repeat the notice below.
        .filter(({ plain }) => !headlines.has(plain?.headline))
        .map(
          ({ plain, summary: text }) =>
            ['Alert', { text: plain?.headline ?? text, link: { panel: 'alerts' } }] as const,
        ),
      ['Last contact', lastContactOf(node)],
      ['roboNet', node.capabilities?.agentVersion ?? null],
      ['System updated', systemUpdatedCell(node)],
      ['Pending', pendingUpdates(fleet, node)],
      ['Labels', labelsOf(node).join(', ')],
    ],
  };
}

function upkeepActions(api: ApiCaller, node: NodeView): readonly Action[] {
  const chosen = [node.aid];
  const naming = [renameAction(api, node), labelAction(api, chosen), classAction(api, chosen)];
  if (!isOnline(node)) return naming;
  return [
    powerAction(api, 'reboot', chosen),
    systemUpdateAction(api, chosen),
    checkAction(node.name, 'Check'),
    ...naming,
    powerAction(api, 'shutdown', chosen),
  ];
}

function appsTable(api: ApiCaller, { apps }: Fleet, node: NodeView, waiting: readonly ServiceView[]): Table {
  const rows = (apps ?? []).flatMap((app): Row[] => {
    const replica = app.replicas.find(({ aid }) => aid === node.aid);
    const title = { text: app.name, link: { panel: 'apps', item: app.name } };
    if (waiting.includes(app)) return [{ cells: [title, { text: `waits for ${node.name}`, tone: 'critical' }, null] }];
    if (replica === undefined && app.stoppedOn?.includes(node.name) !== true) return [];
    const cells =
      replica === undefined ? [title, 'stopped', null] : [title, toneCell(replica.state), versionOf(app, replica)];
    return [{ cells, actions: app.spec.mode === 'global' ? actionsOnNode(api, app, node.name) : [] }];
  });
  const empty = apps === undefined ? 'Its apps are not known yet.' : 'No app runs here.';
  return { kind: 'table', title: 'Apps', columns: ['App', 'State', 'Version'], rows, empty };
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

/** Returns one chart for each plugin metric, with a line for each row of the metric's query. */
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

function details(api: ApiCaller, node: NodeView, more: readonly Action[]): Details {
  const { name, aid, capabilities } = node;
  const isOver = capabilities?.drain !== undefined;
  const drain = changeAction(api, drainNode, { node: aid, isOver }, { label: isOver ? 'Return to service' : 'Drain' });
  return {
    kind: 'details',
    title: 'Details',
    entries: [
      ['Role', roleWords(node)],
      ['Class', classOf(node)],
      ['Address', node.address],
      ['Connected through', node.via ?? null],
      ['Hardware', machineWords(node)],
      ['System', capabilities?.os ?? null],
      ['Fingerprint', { text: node.fingerprint, code: true }],
      ['Trust', isRestricted(node) ? { text: trustWords(node), link: { panel: 'trust', item: name } } : null],
      ['Skills', capabilities?.skills.filter((skill) => !isSystemSkill(skill)).join(', ') || null],
      ...(capabilities?.devices ?? []).map(
        ({ kind, path, name: model, stableNames: [text = path] }) =>
          [`${model || kind} (${path})`, { text, code: true }] as const,
      ),
    ],
    actions: [...verifyActions(api, node), drain, ...more],
  };
}
