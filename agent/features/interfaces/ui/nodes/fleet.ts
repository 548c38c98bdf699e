/** Reads the state of every node without contacting remote devices, and words it for the page's lists. */
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { NodeSchedule } from '#agent/features/maintenance/autoupdate/contract.ts';
import { systemStateOf } from '#agent/features/maintenance/autoupdate/public/system-state.ts';
import type { UpdateStatus } from '#agent/features/maintenance/update/public/schemas.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import type { Cell, PanelRequest, Tone } from '#agent/platform/contract/panel.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isOnline } from '../panels/chosen-nodes.ts';
import { type Snapshot, stateOf, time } from '../panels/shared.ts';
import { isVerifiable } from '../panels/add-node.ts';

const compare = new Intl.Collator('en', { numeric: true }).compare;

export type Replica = ServiceView['replicas'][number];

/** The state of all nodes for one page. A field is undefined if it could not be read. */
export interface Fleet extends Pick<Snapshot, 'status' | 'alerts'> {
  /** All nodes, sorted by name. */
  readonly nodes: readonly NodeView[];
  readonly apps: readonly ServiceView[] | undefined;
  readonly releases: UpdateStatus | undefined;
  readonly schedule: NodeSchedule | null | undefined;
  readonly operations: readonly OperationView[] | undefined;
  /** How long each node is expected to be offline, in milliseconds, by node ID. */
  readonly absences: ReadonlyMap<string, number>;
}

interface Mark {
  readonly text: string;
  readonly tone: Tone;
}

export async function readFleet(request: PanelRequest & Snapshot): Promise<Fleet> {
  const { api, status, alerts } = request;
  const [apps, releases, schedule, operations, absences] = await Promise.all([
    request.apps(),
    api.call('update.status', {}).catch(ignoreFault),
    api.call('autoupdate.node-schedule', {}).catch(ignoreFault),
    api.call('operations.list', { knownHere: true }).catch(ignoreFault),
    api.call('status.absences', {}),
  ]);
  const nodes = (status.nodes.length === 0 ? [status.self] : status.nodes).toSorted((a, b) => compare(a.name, b.name));
  return {
    status,
    alerts,
    nodes,
    apps,
    releases,
    schedule,
    operations,
    absences: new Map(absences.map(({ aid, forMs }) => [aid, forMs])),
  };
}

/**
 * Returns the state to show for a node. Firing alerts stand in for the problems of a remote device, which is not
 * queried for its problems.
 */
export function stateIn({ status, alerts = [], absences }: Fleet, node: NodeView, isKnownToWait = false): Mark {
  const state = stateOf(node);
  const firing = alerts.filter(({ nodes }) => nodes.includes(node.name)).length;
  const isRestarting = status.approvals.some(
    ({ operation, phase, targets, outcomes }) =>
      operation === 'reboot' && phase === 'certified' && targets[outcomes.length]?.aid === node.aid,
  );
  const isWaiting =
    isKnownToWait || status.problems.some((each) => each.code === 'CHANGE_POSTPONED' && each.node === node.name);
  if (isWaiting && state.tone === 'good' && firing === 0) return { text: 'online, a change waits', tone: 'active' };
  if (isRestarting && !isWaiting && firing === 0) return { text: 'restarting', tone: 'active' };
  const isExpected =
    absences.has(node.aid) && !status.problems.some((each) => each.code === 'NODE_DOWN' && each.node === node.name);
  if (!isOnline(node) && isExpected && firing === 0) return { text: 'away', tone: 'muted' };
  if (state.tone !== 'good') return state;
  if (firing > 0) return { text: `online, ${counted(firing, 'alert')}`, tone: 'warning' };
  return isVerifiable(node) ? { text: 'online, unconfirmed', tone: 'active' } : state;
}

export function lastContactOf(node: NodeView): Cell {
  if (isOnline(node)) return 'now';
  return node.lastSeen === null ? 'unknown' : time(node.lastSeen);
}

export const labelsOf = ({ capabilities }: NodeView): readonly string[] =>
  Object.entries(capabilities?.labels ?? {}).map((label) => label.join('='));

export function appsOn({ apps = [] }: Fleet, node: NodeView): readonly { app: ServiceView; replica: Replica }[] {
  return apps.flatMap((app) => app.replicas.filter(({ aid }) => aid === node.aid).map((replica) => ({ app, replica })));
}

export const isCurrent = (app: ServiceView, replica: Replica): boolean =>
  (replica.runningVersion ?? replica.version) === app.version;

/**
 * Returns a replica's version label: the tag of the app's main image or, if that tag has no digit, the start of the
 * version digest that the app's history shows.
 */
export function versionOf(app: ServiceView, replica: Replica): string {
  const containers = Object.entries(app.spec.containers ?? {});
  const [name = '', container] = containers.find(([, { ports = [] }]) => ports.length > 0) ?? containers[0] ?? [];
  const image = isCurrent(app, replica) ? container?.image : replica.images?.[name];
  const tag = /:([\w.-]+)$/.exec(image?.split('@')[0] ?? '')?.[1] ?? '';
  const version = /\d/.test(tag) ? tag : (replica.runningVersion ?? replica.version).slice(0, 7);
  return replica.isPinned === true ? `${version} (pinned)` : version;
}

export function appsCell(fleet: Fleet, node: NodeView): Cell {
  if (fleet.apps === undefined) return 'not known yet';
  const isUnwell = ({ state }: Replica): boolean => isOnline(node) && state !== 'healthy';
  const placed = appsOn(fleet, node);
  const text = placed
    .map(
      ({ app, replica }) => `${app.name} ${versionOf(app, replica)}${isUnwell(replica) ? ` (${replica.state})` : ''}`,
    )
    .join(', ');
  return placed.some(({ replica }) => isUnwell(replica)) ? { text, tone: 'warning' } : text;
}

/**
 * Returns a summary of a node's pending, running and failed updates of roboNet, the system and apps, or null if none is
 * known.
 */
export function pendingUpdates(fleet: Fleet, node: NodeView): Mark | null {
  const marks = [...releaseMarks(fleet, node), ...systemMarks(node), ...appMarks(fleet, node)];
  const tone = marks.some((mark) => mark.tone === 'warning') ? 'warning' : 'active';
  return marks.length === 0 ? null : { text: marks.map(({ text }) => text).join(', '), tone };
}

function* releaseMarks({ releases }: Fleet, { name }: NodeView): Generator<Mark> {
  const own = releases?.nodes.find((node) => node.name === name);
  const rollout = `roboNet ${releases?.rollout?.version ?? ''}`;
  const newest = releases?.check?.version;
  if (own === undefined) return;
  if (own.state === 'failed' || own.state === 'skipped') yield { text: `${rollout} ${own.state}`, tone: 'warning' };
  else if (own.state === 'updating') yield { text: `installing ${rollout}: ${own.detail}`, tone: 'active' };
  else if (own.state !== 'current') yield { text: rollout, tone: 'active' };
  else if (newest != null && compare(newest, own.version ?? newest) > 0)
    yield { text: `roboNet ${newest}`, tone: 'active' };
}

function* systemMarks(node: NodeView): Generator<Mark> {
  const { update, needsReboot } = systemStateOf(node);
  if (update?.state === 'running') yield { text: 'updating the system', tone: 'active' };
  if (update?.state === 'failed') yield { text: 'system update failed', tone: 'warning' };
  if (needsReboot) yield { text: 'restart needed', tone: 'active' };
}

function* appMarks(fleet: Fleet, node: NodeView): Generator<Mark> {
  for (const { app, replica } of appsOn(fleet, node)) {
    if (isCurrent(app, replica) || replica.isPinned === true) continue;
    const hasFailed = replica.failedVersion === app.version;
    yield hasFailed
      ? { text: `update of ${app.name} failed`, tone: 'warning' }
      : { text: `update of ${app.name}`, tone: 'active' };
  }
}

export function systemUpdatedCell(node: NodeView): Cell {
  const { update } = systemStateOf(node);
  if (update === undefined) return 'no record';
  return update.state === 'done' ? time(update.startedAt) : null;
}
