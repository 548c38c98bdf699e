/** The Nodes page: the list, then the problems, the map and the load. */
import { type FederatedMesh, federatedWords } from '#agent/features/cluster/status/public/federated.ts';
import type { NodeMetrics } from '#agent/features/monitoring/metrics/contract.ts';
import { quorumWords } from '#agent/features/cluster/status/public/quorum-text.ts';
import type { Cell, Figures, Table, Unit } from '#agent/platform/contract/panel.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { addNodeBlock } from '../panels/add-node.ts';
import { waitingCount, waitingMachines } from '../panels/approvals.ts';
import { nodePage } from './node.ts';
import { problemNotices } from '../panels/problems.ts';
import { type CorePanel, roleOf, type Snapshot, stateOf } from '../panels/shared.ts';
import type { MapNode } from '../panels/protocol.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { readFleet } from './fleet.ts';
import { nodeList } from './node-list.ts';
import { rolloutBlocks } from './rollouts.ts';

const SHOWN_UNDER_APPROVALS = ['COMMAND_PENDING', 'REQUESTS_WAITING'];
const LINKS = [
  { label: 'Updates', panel: 'releases' },
  { label: 'Network', panel: 'network' },
  { label: 'Time', panel: 'time' },
];

export const overviewPanel: CorePanel = {
  id: 'nodes',
  title: 'Nodes',
  async load(request) {
    if (request.item !== undefined) return nodePage(request, request.item);
    const { api, status } = request;
    const hasRemote = status.nodes.some(isRemote);
    // The tiles query every node, so they are left out if the mesh has remote devices.
    const [fleet, metrics, tiles] = await Promise.all([
      readFleet(request),
      request.metrics(),
      hasRemote ? [] : request.tiles(),
    ]);
    const { nodes } = fleet;
    return [
      { kind: 'toolbar', links: LINKS },
      ...(status.requests.length === 0 ? [] : [await waitingMachines(api, status.requests)]),
      ...rolloutBlocks(fleet, api),
      nodeList(api, fleet),
      {
        kind: 'notices',
        notices: problemNotices(api, hasRemote ? { problems: status.problems } : status, SHOWN_UNDER_APPROVALS),
      },
      figures(request, nodes, tiles),
      {
        kind: 'map',
        nodes: nodes
          .map((node): MapNode => {
            const { text, tone } = stateOf(node);
            return {
              name: node.name,
              state: text,
              tone,
              role: roleOf(node),
              link: node.self ? 'self' : node.link,
              rttMs: node.rttMs,
            };
          })
          .concat((status.federated ?? []).map(federatedNode)),
      },
      loadTable(
        nodes.filter((node) => !isRemote(node)),
        metrics,
      ),
      addNodeBlock(api, status),
    ];
  },
};

function loadTable(nodes: readonly NodeView[], metrics: readonly NodeMetrics[]): Table {
  const current = new Map(metrics.flatMap(({ aid, stale, values }) => (stale ? [] : [[aid, values] as const])));
  return {
    kind: 'table',
    title: 'Load',
    columns: ['Node', 'CPU', 'Memory', 'Disk', 'Network', 'Temperature'],
    rows: nodes.flatMap(({ aid, name }) => (current.has(aid) ? { cells: row(name, current.get(aid) ?? {}) } : [])),
    pageRows: 10,
    empty: 'No node has reported its load yet.',
  };
}

function row(node: string, values: NodeMetrics['values']): readonly Cell[] {
  const cell = (name: string, unit: Unit): Cell => ({ value: values[name] ?? null, unit });
  const received = values['network_in'];
  const sent = values['network_out'] ?? 0;
  return [
    node,
    ...['cpu', 'memory', 'disk'].map((name) => cell(name, 'percent')),
    { value: received === undefined ? null : received + sent, unit: 'bytes/s' },
    cell('temperature', 'celsius'),
  ];
}

function figures(snapshot: Snapshot, nodes: readonly NodeView[], tiles: Figures['figures']): Figures {
  const { status, alerts } = snapshot;
  const online = nodes.filter(({ self, liveness }) => self || liveness === 'up');
  const cores = online.reduce((sum, { capabilities }) => sum + (capabilities?.cpu.cores ?? 0), 0);
  const waiting = waitingCount(snapshot);
  return {
    kind: 'figures',
    figures: [
      { label: 'Nodes online', value: `${online.length} of ${nodes.length}`, note: `${cores} cores available` },
      { label: 'Leader', value: status.mesh?.leader ?? 'none', note: quorumWords(status) },
      {
        label: 'Alerts',
        value: { text: String(alerts?.length ?? '?'), link: { panel: 'alerts' } },
        note: alerts === undefined ? 'Not available' : (alerts[0]?.summary ?? 'None firing'),
      },
      {
        label: 'Approvals',
        value: { text: String(waiting), link: { panel: 'approvals' } },
        note: waiting === 0 ? 'Nothing is waiting' : 'Waiting for a decision',
      },
      ...tiles,
    ],
  };
}

function federatedNode(mesh: FederatedMesh): MapNode {
  const { name, rttMs, online } = mesh;
  const { state, capacity } = federatedWords(mesh);
  return online === true
    ? { name, rttMs, role: 'mesh', state: `${state}, ${capacity}`, tone: 'good', link: 'open' }
    : { name, rttMs, role: 'mesh', state, tone: 'critical', link: 'failing' };
}
