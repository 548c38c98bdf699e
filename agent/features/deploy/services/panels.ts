/** Services on the web page. */
import type { Action, Values, Block, Cell, Panel, PanelRequest } from '#agent/platform/contract/panel.ts';
import { describeProgram } from './public/containers.ts';
import { deployAction, logBlock, stateCell, stopOrStartAction, toneCell, usageCells } from './public/panel-parts.ts';
import type { ServiceView } from './public/schemas.ts';
import { replicasWanted } from './public/state-words.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { deployService } from './public/deploy-change.ts';
import type { DeployRequest } from './public/deployment.ts';
import { serviceSpec } from './public/spec.ts';

export const panels: readonly Panel[] = [
  {
    id: 'services',
    title: 'Services',
    async tile(api) {
      // Listing would start the feature on a mesh that does not use it.
      const item = (await api.call('status.overview', {})).find(({ name }) => name === 'services');
      return (
        item && {
          label: 'Services',
          value: { text: `${item.value} defined`, link: { panel: 'services' } },
          note: item.text,
        }
      );
    },
    async load(request) {
      const { api, item } = request;
      const services = await api.call('services.list', { name: item });
      if (item !== undefined && services[0] !== undefined) return servicePage(request, services[0]);
      const rows = services.map((service) => {
        const { name, spec, replicas } = service;
        const healthy = replicas.filter((replica) => replica.state === 'healthy').length;
        const nodes = replicas.map(({ node }) => node).join(', ');
        return {
          cells: [
            { text: name, link: { panel: 'services', item: name } },
            stateCell(service),
            `${healthy} of ${replicasWanted(service)}`,
            nodes || null,
            spec.port ?? null,
            linkCell(service.links?.[0]),
            ...usageCells(replicas),
          ],
          actions: [stopOrStartAction(api, service)],
        };
      });
      const empty = 'No services yet. Each app that you install is listed here too.';
      return [
        {
          kind: 'table',
          title: 'All services',
          columns: ['Service', 'State', 'Healthy', 'Nodes', 'Port', 'Link', 'CPU', 'Memory'],
          rows,
          empty,
        },
      ];
    },
  },
];

function linkCell(link: string | undefined): Cell {
  return link === undefined ? null : { text: link, url: link };
}

async function servicePage(request: PanelRequest, service: ServiceView): Promise<readonly Block[]> {
  const { spec, replicas, unplaced, stalled = null, author = null, leftBehind = [] } = service;
  const { api } = request;
  return [
    {
      kind: 'details',
      title: 'Details',
      entries: [
        ['State', stateCell(service)],
        ['Command', { text: describeProgram(spec), code: true }],
        ...(service.links ?? []).map((link): [string, Cell] => ['Link', linkCell(link)]),
        ['Needs', spec.needs || null],
        ['Not placed', unplaced],
        ['Stalled', stalled],
        ['Data left behind', leftBehind.map(({ node, path }) => `${path} on ${node}`).join(', ') || null],
        ['Author', author],
      ],
      actions: [...changes(api, service), stopOrStartAction(api, service)],
    },
    {
      kind: 'table',
      title: 'Replicas',
      columns: ['Node', 'State', 'Restarts', 'CPU', 'Memory', 'Detail'],
      rows: replicas.map((each) => ({
        cells: [
          { text: each.node, link: { panel: 'nodes', item: each.node } },
          toneCell(each.state),
          each.restarts,
          ...usageCells([each]),
          each.detail,
        ],
      })),
      empty: 'No replica is placed.',
    },
    ...containersTable(service),
    await logBlock(request, service),
  ];
}

function containersTable({ spec: { containers }, replicas }: ServiceView): readonly Block[] {
  if (containers === undefined) return [];
  const rows = replicas.flatMap(({ node, containers: running = [] }) =>
    running.map(({ name, state }) => ({
      cells: [name, node, toneCell(state), { text: containers[name]?.image ?? '', code: true }],
    })),
  );
  return [
    {
      kind: 'table',
      title: 'Containers',
      columns: ['Container', 'Node', 'State', 'Image'],
      rows,
      empty: 'No container has started.',
    },
  ];
}

function changes(api: ApiCaller, { name, spec, previous, revision }: ServiceView): readonly Action[] {
  const scaled = ({ replicas = '' }: Values): DeployRequest => {
    const count = /^\d+$/.test(replicas.trim()) ? Number(replicas) : Number.NaN;
    return {
      name,
      ifRevision: revision,
      target: { kind: 'spec', spec: validate(serviceSpec, { ...spec, replicas: count }) },
    };
  };
  const fields = [{ name: 'replicas', label: `Replicas (now ${spec.replicas})` }];
  return [
    deployAction(api, name, { kind: 'restart' }, { label: 'Restart' }),
    changeAction(api, deployService, scaled, { label: 'Scale', subject: name, fields }),
    ...(previous === null ? [] : [deployAction(api, name, { kind: 'rollback' }, { label: 'Roll back' })]),
  ];
}
