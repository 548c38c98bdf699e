/** The page of one app. */
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { DeploymentView } from '#agent/features/deploy/services/public/deployment.ts';
import {
  describeDeployment,
  logBlock,
  stopOrStartAction,
  toneCell,
} from '#agent/features/deploy/services/public/panel-parts.ts';
import type { Block, Notice, PanelRequest } from '#agent/platform/contract/panel.ts';
import { noticeOf } from '../panels/problems.ts';
import { type Blocks, failureBlock, type Snapshot } from '../panels/shared.ts';
import { endUpdateAction, removeAction, restartAction, updateAction } from './changes.ts';
import { reserveAction } from './reservation.ts';
import { editActions } from './edits.ts';
import { readFacts, subjectOf, troubleOf } from './facts.ts';
import { snapshotsTable, versionsTable, volumesTable } from './history.ts';
import { nodesTable } from './nodes-table.ts';

export async function appPage(request: PanelRequest & Snapshot, name: string): Promise<Blocks> {
  const { api } = request;
  const [app] = await api.call('services.list', { name });
  if (app === undefined) return [];
  const { containers, volumes, replicas } = app.spec;
  const parts = [
    logBlock,
    ...(volumes === undefined ? [versionsTable] : [volumesTable, versionsTable, snapshotsTable]),
  ];
  const [facts, deployment, tables] = await Promise.all([
    readFacts(api, [app]),
    api.call('services.deployment', { name }),
    Promise.all(parts.map((part) => part(request, app).catch(failureBlock))),
  ]);
  const isReserved = (await api.call('ui.status', {})).reserved?.includes(name) === true;
  const actions = [
    replicas === 0 ? { ...stopOrStartAction(api, app), primary: true } : restartAction(api, app),
    ...(containers === undefined ? [] : [updateAction(api, app), ...editActions(api, app, deployment)]),
    reserveAction(api, name, isReserved),
    replicas === 0 ? removeAction(api, app) : stopOrStartAction(api, app),
  ];
  return [
    { kind: 'notices', notices: noticesOf(request, app, deployment) },
    {
      kind: 'details',
      ...subjectOf(app, request.status),
      entries: [
        ['Reserved', isReserved ? 'Only admins can change it' : null],
        ...facts.entriesOf(app),
        ['Update check', facts.checkFailureOf(app)],
        ['Cause', troubleOf(app) ?? null],
      ],
      actions,
    },
    ...(containers === undefined ? [] : [containersTable(app)]),
    ...(app.spec.mode === 'global' ? [nodesTable(api, app)] : []),
    ...tables,
  ];
}

function noticesOf(
  { api, status, formatDate }: PanelRequest & Snapshot,
  { name, replicas }: ServiceView,
  deployment: DeploymentView | null,
): readonly Notice[] {
  const own = status.problems.filter(({ service }) => service === name).map((problem) => noticeOf(api, problem));
  // An undone change is among the problems until someone has dealt with it.
  if (deployment === null || deployment.phase === 'done' || deployment.phase === 'undone') return own;
  const isOnTrial = deployment.phase === 'rolling-out' && replicas.some(({ isUpdating }) => isUpdating === true);
  const actions = isOnTrial ? [endUpdateAction(api, { name })] : [];
  return [{ ...describeDeployment(deployment), next: `Begun ${formatDate(deployment.startedAt)}.`, actions }, ...own];
}

function containersTable({ spec, replicas }: ServiceView): Block {
  const rows = Object.entries(spec.containers ?? {}).map(([name, { image, ports = [] }]) => {
    const states = replicas.flatMap(({ containers = [] }) =>
      containers.filter((each) => each.name === name).map(({ state }) => state),
    );
    const state = [...new Set(states)].join(', ') || (spec.replicas === 0 ? 'stopped' : 'unknown');
    const published = ports.map(
      ({ host = 'any', container, protocol }) => `${host} → ${container}${protocol === 'udp' ? ' (UDP)' : ''}`,
    );
    return { cells: [name, toneCell(state), { text: image, code: true }, published.join(', ')] };
  });
  return { kind: 'table', title: 'Containers', columns: ['Container', 'State', 'Image', 'Ports'], rows, empty: '' };
}
