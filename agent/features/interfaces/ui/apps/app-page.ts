/** The page of one app, in sections. */
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { DeploymentView, Target } from '#agent/features/deploy/services/public/deployment.ts';
import {
  deployAction,
  describeDeployment,
  logBlock,
  stopOrStartAction,
  toneCell,
  usageCells,
} from '#agent/features/deploy/services/public/panel-parts.ts';
import { writtenPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import { appBackupBlock } from '#agent/features/maintenance/backups/public/panel-parts.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Block, Notice, PanelRequest, Row } from '#agent/platform/contract/panel.ts';
import { noticeOf } from '../panels/problems.ts';
import { type Blocks, failureBlock, type Snapshot } from '../panels/shared.ts';
import { endUpdateAction, removeAction, restartAction, updateAction } from './changes.ts';
import { reserveAction } from './reservation.ts';
import { editActions } from './edits.ts';
import { linkOf, readFacts, subjectOf, troubleOf } from './facts.ts';
import { snapshotsTable, snapshotToolbar, volumesTable } from './history.ts';
import { versionsTable } from './versions.ts';
import { absentAppPage } from './removed.ts';
import { schedulesTable } from './schedules-table.ts';
import { nodesTable } from './nodes-table.ts';

type Request = PanelRequest & Snapshot;

const SECTIONS = [
  { id: undefined, label: 'Overview', load: overview },
  { id: 'log', label: 'Log', load: async (request: Request, app: ServiceView) => [await logBlock(request, app)] },
  { id: 'data', label: 'Data', load: data },
  { id: 'settings', label: 'Settings', load: settings },
] as const;

export async function appPage(request: Request, name: string): Promise<Blocks> {
  const { api, section } = request;
  const unlessAbsent = async (error: unknown): Promise<never[]> => {
    if ((await api.call('services.definitions', {})).some((each) => each.name === name)) throw error;
    return [];
  };
  const [app] = await api.call('services.list', { name }).catch(unlessAbsent);
  if (app === undefined) return absentAppPage(api, name);
  const deployment = await api.call('services.deployment', { name });
  const { load } = SECTIONS.find(({ id }) => id === section) ?? SECTIONS[0];
  return [
    { kind: 'sections', sections: SECTIONS.map(({ id, label }) => ({ id, label })) },
    { kind: 'notices', notices: noticesOf(request, app, deployment) },
    ...(await load(request, app, deployment)),
  ];
}

async function overview(request: Request, app: ServiceView): Promise<Blocks> {
  const { api, status } = request;
  const { containers, replicas, mode } = app.spec;
  const facts = await readFacts(request, [app]);
  const [cpu = null, memory = null] = usageCells(app.replicas);
  return [
    {
      kind: 'details',
      ...subjectOf(app, status),
      entries: [
        ['Cause', troubleOf(app, status) ?? null],
        ['CPU', cpu],
        ['Memory', memory],
        ...facts.entriesOf(app),
        ['Link', linkOf(app)],
        ['Update check', facts.checkFailureOf(app)],
      ],
      actions: [
        replicas === 0 ? stopOrStartAction(api, app) : restartAction(api, app),
        ...(containers === undefined ? [] : [updateAction(api, app)]),
        replicas === 0 ? removeAction(api, app) : stopOrStartAction(api, app),
      ],
    },
    ...(containers === undefined ? [] : [containersTable(api, app)]),
    ...(app.spec.schedules === undefined ? [] : [schedulesTable(request, app)]),
    ...(mode === 'global' ? [nodesTable(api, app)] : []),
  ];
}

async function data(request: Request, app: ServiceView): Promise<Blocks> {
  const hasVolumes = app.spec.volumes !== undefined;
  const folders = writtenPathsOf(app.spec);
  const parts = hasVolumes ? [volumesTable, appBackupBlock, snapshotToolbar, snapshotsTable] : [appBackupBlock];
  const blocks = await Promise.all(parts.map((part) => part(request, app).catch(failureBlock)));
  if (folders.length > 0) {
    const rows = folders.map((text) => ({ cells: [{ text, code: true }] }));
    const note = 'These are folders of the node itself. No other node has a copy, and snapshots leave them out.';
    return [...blocks, { kind: 'table', title: 'Folders', note, columns: ['Folder'], rows, empty: '' }];
  }
  if (hasVolumes) return blocks;
  const next = 'It has no volume, and writes to no folder of its node.';
  return [{ kind: 'notices', notices: [{ tone: 'muted', text: `${app.name} keeps no data.`, next }] }, ...blocks];
}

async function settings(request: Request, app: ServiceView, deployment: DeploymentView | null): Promise<Blocks> {
  const { api } = request;
  const [{ reserved = [] }, versions] = await Promise.all([
    api.call('ui.status', {}),
    versionsTable(request, app).catch(failureBlock),
  ]);
  const isReserved = reserved.includes(app.name);
  return [
    {
      kind: 'details',
      title: 'Settings',
      entries: [['Reserved', isReserved ? 'Only admins can change it' : null]],
      actions: [
        ...(app.spec.containers === undefined ? [] : editActions(api, app, deployment)),
        reserveAction(api, app.name, isReserved),
        removeAction(api, app),
      ],
    },
    versions,
  ];
}

function noticesOf(
  { api, status, formatDate }: Request,
  { name, replicas }: ServiceView,
  deployment: DeploymentView | null,
): readonly Notice[] {
  const own = status.problems.filter(({ service }) => service === name).map((problem) => noticeOf(api, problem));
  // An undone change is among the problems until someone has dealt with it.
  if (deployment === null || deployment.phase === 'done' || deployment.phase === 'undone') return own;
  const isReported = status.problems.some(({ service, severity }) => service === name && severity !== 'notice');
  if (deployment.phase === 'failed' && isReported && replicas.some(({ state }) => state !== 'healthy')) return own;
  const isOnTrial = deployment.phase === 'rolling-out' && replicas.some(({ isUpdating }) => isUpdating === true);
  const actions = isOnTrial ? [endUpdateAction(api, { name })] : [];
  return [{ ...describeDeployment(deployment), next: `Begun ${formatDate(deployment.startedAt)}.`, actions }, ...own];
}

function containersTable(api: ApiCaller, { name: app, spec, replicas }: ServiceView): Block {
  const names = Object.keys(spec.containers ?? {});
  const rows = names.map((name): Row => {
    const { image = '', ports = [] } = spec.containers?.[name] ?? {};
    const instances = replicas.flatMap(({ containers = [] }) => containers.filter((each) => each.name === name));
    const isStopped = spec.replicas === 0 || spec.stopped?.includes(name) === true;
    const awaitsChoice = replicas.some(({ awaitsChoiceAfter }) => awaitsChoiceAfter !== undefined);
    const withoutReport = isStopped || awaitsChoice ? 'stopped' : 'unknown';
    const state = [...new Set(instances.map((each) => each.state))].join(', ') || withoutReport;
    const published = ports.map(
      ({ host = 'any', container, protocol }) => `${host} → ${container}${protocol === 'udp' ? ' (UDP)' : ''}`,
    );
    const target = { kind: isStopped ? 'start' : 'stop', containers: [name] } satisfies Target;
    const label = isStopped ? 'Start' : 'Stop';
    return {
      cells: [name, toneCell(state), ...usageCells(instances), { text: image, code: true }, published.join(', ')],
      actions: names.length > 1 && spec.replicas > 0 ? [deployAction(api, app, target, { label })] : [],
    };
  });
  const columns = ['Container', 'State', 'CPU', 'Memory', 'Image', 'Ports'];
  return { kind: 'table', title: 'Containers', columns, rows, empty: '' };
}
