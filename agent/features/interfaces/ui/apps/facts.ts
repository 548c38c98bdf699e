/** What the Apps page and an app's own page both show. */
import { isIPv4 } from 'node:net';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { isDown, isOutOfReach, serviceState, type Verdict } from '#agent/features/cluster/status/public/verdict.ts';
import { stateCell } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { TagCheck } from '#agent/features/deploy/images/contract.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { backupDateCell } from '#agent/features/maintenance/backups/public/panel-parts.ts';
import type { Cell, Entries, PanelRequest, Subject } from '#agent/platform/contract/panel.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { messageOf } from '#core/node/command-line/report.ts';

export interface Facts {
  entriesOf(app: ServiceView): Entries;
  hasUpdate(app: ServiceView): boolean;
  /** Returns why the check for an update of the app failed, or null if it did not fail. */
  checkFailureOf(app: ServiceView): string | null;
}

const UNKNOWN: Cell = { text: 'unknown', tone: 'muted' };
const PARTIAL: Cell = { text: 'only in part', tone: 'warning', link: { panel: 'backups' } };

const containersOf = ({ spec }: ServiceView): readonly ContainerSpec[] => Object.values(spec.containers ?? {});

/**
 * Reads the backup and update state of the apps. A part that cannot be read is shown as unknown, so that the apps stay
 * listed.
 */
export async function readFacts(request: PanelRequest, apps: readonly ServiceView[]): Promise<Facts> {
  const { api } = request;
  const images = [...new Set(apps.flatMap(containersOf).map(({ image }) => image))];
  const failedForAll = (error: unknown): { name: string; failure: string }[] =>
    apps.filter((app) => containersOf(app).length > 0).map(({ name }) => ({ name, failure: messageOf(error) }));
  const [backups, newest, offers] = await Promise.all([
    api.call('backups.apps', {}).catch(() => undefined),
    images.length === 0 ? undefined : api.call('images.newest', { images }).catch(() => undefined),
    images.length === 0 ? undefined : api.call('services.catalog-updates', {}).catch(failedForAll),
  ]);
  const checksOf = (app: ServiceView): readonly TagCheck[] => {
    const cause = offers?.find(({ name }) => name === app.name)?.failure;
    if (cause !== undefined) return [{ state: 'failed', cause }];
    return containersOf(app).map(
      ({ image }) => newest?.[image] ?? { state: 'failed', cause: 'the node gave no answer' },
    );
  };
  const hasUpdate = (app: ServiceView): boolean =>
    offers?.some(({ name, failure }) => name === app.name && failure === undefined) === true ||
    containersOf(app).some(({ image, pin }) => {
      const check = newest?.[image];
      return check?.state === 'known' && check.digest !== pin?.digest;
    });
  const updateOf = (app: ServiceView): Cell => {
    const states = checksOf(app).map(({ state }) => state);
    if (hasUpdate(app)) return { text: 'available', tone: 'active' };
    if (states.includes('failed')) return { text: 'check failed', tone: 'warning' };
    return states.includes('checking') ? { text: 'checking…', tone: 'muted' } : null;
  };
  const backupOf = ({ name }: ServiceView): Cell => {
    const backup = backups?.find((app) => app.name === name);
    if (backup === undefined) return UNKNOWN;
    const needsNone = backup.backedUpAt === null && !backup.hasData;
    return needsNone ? null : backupDateCell(request, backup.backedUpAt);
  };
  return {
    hasUpdate,
    checkFailureOf: (app) => checksOf(app).find((check) => check.state === 'failed')?.cause ?? null,
    entriesOf: (app) => [
      ['Last backup', backupOf(app)],
      ['Backed up', backups?.find(({ name }) => name === app.name)?.isPartial === true ? PARTIAL : null],
      ['Runs on', app.replicas.map(({ node }) => node).join(', ')],
      ['Update', updateOf(app)],
    ],
  };
}

export function linkOf({ links = [] }: ServiceView): Cell {
  const url = links.find((link) => link.startsWith('https:')) ?? links[0];
  return url === undefined ? null : { text: url.replace(/^https?:\/\//, ''), url };
}

/** Returns an app's heading: its name, icon and state, and the target of its Open button. */
export function subjectOf(app: ServiceView, status: StatusAnswer): Subject {
  const { name, spec, links = [] } = app;
  const url = links.find((link) => link.startsWith('https:')) ?? links.find((link) => link.startsWith('http:'));
  return {
    title: name,
    icon: { app: name, isInstalled: true },
    state: confirmedState(app, status),
    open: url === undefined || spec.replicas === 0 ? undefined : { url, byAddress: addressOf(app, status) },
  };
}

/**
 * Returns the app's URL by the IPv4 address of the node that runs it, or undefined if the app names no web port or
 * there is no such address.
 */
function addressOf({ spec, replicas }: ServiceView, { nodes, self }: StatusAnswer): string | undefined {
  const port = spec.publish?.http;
  const running = replicas.find(({ state }) => state === 'healthy')?.node;
  const host = [self, ...nodes].find(({ name }) => name === running)?.address?.replace(/:\d+$/, '') ?? '';
  return typeof port === 'number' && isIPv4(host) ? `http://${host}:${port}` : undefined;
}

/**
 * Returns why an app is not running as defined. Returns undefined if it is healthy, if the cause is unknown, or if the
 * notice of a failed update gives it.
 */
export function troubleOf(
  { name, state, stalled, unplaced, replicas }: ServiceView,
  { problems }: Verdict,
): string | undefined {
  const hasFailedUpdate = problems.some(({ code, service }) => code === 'SERVICE_UPDATE_FAILED' && service === name);
  if (state === 'healthy' || hasFailedUpdate) return undefined;
  return stalled ?? unplaced ?? replicas.find((replica) => replica.state !== 'healthy')?.detail ?? undefined;
}

/**
 * Returns the state to show for an app, taking the mesh's problems into account. An app whose checks pass is not
 * healthy if, for example, its disk is full.
 */
function confirmedState(app: ServiceView, { obligations, problems }: Verdict): Cell {
  const isUnknown = isOutOfReach(problems, app.name) && !isDown(problems, app.name);
  if (isUnknown) return { text: 'out of reach', tone: 'warning' };
  const hasServingReplica = app.replicas.some(
    ({ state, isServing, isReachable }) => state === 'healthy' || isServing === true || isReachable === true,
  );
  const isOutage =
    isDown(problems, app.name) ||
    (app.state === 'degraded' && !hasServingReplica && !app.replicas.some(({ isAway }) => isAway));
  if (isOutage && app.spec.replicas > 0) return { text: 'down', tone: 'critical' };
  const cannotSave = problems.some(({ code, service }) => code === 'VOLUME_UNAVAILABLE' && service === app.name);
  if (cannotSave && app.spec.replicas > 0) return { text: 'cannot save', tone: 'critical' };
  if (app.state !== 'healthy' || app.spec.replicas === 0 || obligations === undefined) return stateCell(app);
  const state = serviceState(obligations, app.name);
  if (state === 'unknown') return UNKNOWN;
  return stateCell({ ...app, state: ({ met: 'healthy', pending: 'starting', failed: 'degraded' } as const)[state] });
}
