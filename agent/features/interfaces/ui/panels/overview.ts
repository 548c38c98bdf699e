/** Problems, the map and all nodes. */
import { type FederatedMesh, federatedWords } from '#agent/features/cluster/status/public/federated.ts';
import type { NodeMetrics } from '#agent/features/monitoring/metrics/contract.ts';
import { quorumWords } from '#agent/features/cluster/status/public/quorum-text.ts';
import type { Cell, Figures, Unit } from '#agent/platform/contract/panel.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { addNodeBlock, verifyActions } from './add-node.ts';
import { waitingCount, waitingMachines } from './approvals.ts';
import { nodePage } from './node.ts';
import { problemNotices } from './problems.ts';
import { type CorePanel, nodeLink, roleOf, type Snapshot, stateOf } from './shared.ts';
import type { MapNode } from './protocol.ts';

const SHOWN_UNDER_APPROVALS = ['COMMAND_PENDING', 'REQUESTS_WAITING'];

export const overviewPanel: CorePanel = {
  id: 'nodes',
  title: 'Nodes',
  async load(request) {
    if (request.item !== undefined) return nodePage(request, request.item);
    const { status } = request;
    const metrics = new Map(
      (await request.metrics()).flatMap(({ aid, stale, values }) => (stale ? [] : [[aid, values] as const])),
    );
    const nodes = (status.nodes.length === 0 ? [status.self] : status.nodes).toSorted((a, b) => byName(a.name, b.name));
    const hasSensor = [...metrics.values()].some((values) => 'temperature' in values);
    return [
      { kind: 'notices', notices: problemNotices(request.api, status, SHOWN_UNDER_APPROVALS) },
      ...(status.requests.length === 0 ? [] : [await waitingMachines(request.api, status.requests)]),
      figures(request, nodes, await request.tiles()),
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
      {
        kind: 'table',
        title: 'All nodes',
        columns: ['Node', 'State', 'Role', 'CPU', 'Memory', 'Disk', 'Network', ...(hasSensor ? ['Temperature'] : [])],
        rows: nodes.map((node) => ({
          cells: row(node, metrics.get(node.aid) ?? {}, hasSensor),
          actions: verifyActions(node),
        })),
        empty: '',
      },
      addNodeBlock(status),
    ];
  },
};

const byName = new Intl.Collator('en', { numeric: true }).compare;

function row(node: NodeView, values: NodeMetrics['values'], hasSensor: boolean): readonly Cell[] {
  const cell = (name: string, unit: Unit): Cell => ({ value: values[name] ?? null, unit });
  const received = values['network_in'];
  const sent = values['network_out'] ?? 0;
  return [
    nodeLink(node.name),
    stateOf(node),
    node.voter ? roleOf(node) : node.role,
    ...['cpu', 'memory', 'disk'].map((name) => cell(name, 'percent')),
    { value: received === undefined ? null : received + sent, unit: 'bytes/s' },
    ...(hasSensor ? [cell('temperature', 'celsius')] : []),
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
