/** Services on the web page. */
import type { ApiCaller } from '#agent/platform/contract.ts';
import type { Action, Block, Cell, Panel, Tone } from '#agent/platform/panel.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { ServiceView } from './contract.ts';

const TONES: Readonly<Record<string, Tone>> = { healthy: 'good', starting: 'active', updating: 'active', stopping: 'muted' };

export const panels: readonly Panel[] = [
  {
    id: 'services',
    title: 'Services',
    async load({ api, item }) {
      const services = await api.call('services.list', { name: item });
      if (item !== undefined && services[0] !== undefined) return servicePage(api, services[0]);
      const rows = services.map((service) => {
        const { name, state, spec, replicas } = service;
        const healthy = replicas.filter((replica) => replica.state === 'healthy').length;
        const nodes = replicas.map(({ node }) => node).join(', ');
        return {
          cells: [
            { text: name, link: { panel: 'services', item: name } },
            stateCell(state),
            `${healthy} of ${spec.replicas}`,
            nodes || null,
            spec.port ?? null,
          ],
          actions: [stop(service)],
        };
      });
      const empty = 'No services yet. See `robonet service run --help`.';
      return [{ kind: 'table', title: 'All services', columns: ['Service', 'State', 'Healthy', 'Nodes', 'Port'], rows, empty }];
    },
  },
];

async function servicePage(api: ApiCaller, service: ServiceView): Promise<readonly Block[]> {
  const { name, state, spec, replicas, unplaced } = service;
  const log = await readLog(api, name).catch(messageOf);
  return [
    {
      kind: 'details',
      title: 'Details',
      entries: [
        ['State', stateCell(state)],
        ['Command', { text: spec.command.join(' '), code: true }],
        ['Needs', spec.needs || null],
        ['Not placed', unplaced],
      ],
      actions: [stop(service)],
    },
    {
      kind: 'table',
      title: 'Replicas',
      columns: ['Node', 'State', 'Restarts', 'Detail'],
      rows: replicas.map((each) => ({
        cells: [{ text: each.node, link: { panel: 'nodes', item: each.node } }, stateCell(each.state), each.restarts, each.detail],
      })),
      empty: 'No replica is placed.',
    },
    { kind: 'text', title: 'Log', text: log },
  ];
}

function stateCell(state: string): Cell {
  return { text: state, tone: TONES[state] ?? 'critical' };
}

function stop({ name }: ServiceView): Action {
  return { label: 'Stop', method: 'services.stop', input: { name }, confirm: `Stop ${name} on all nodes and remove its definition?`, danger: true };
}

async function readLog(api: ApiCaller, name: string): Promise<string> {
  const lines: string[] = [];
  for await (const { node, text } of api.stream('services.logs', { name })) lines.push(`${node}  ${text}`);
  return lines.join('\n');
}
