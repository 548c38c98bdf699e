/** Plans and applies the restore of the features' state. It creates what the mesh lacks, and replaces only an app that is lost. */
import { itemWords } from '#mesh/approvals/secret-titles.ts';
import { isDeepStrictEqual } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { REMOTE_DEVICE } from '#agent/features/cluster/members/public/remote-mark.ts';
import { dataPathsOf, describeFill, hostPathWarnings } from '#agent/features/deploy/services/public/host-data.ts';
import { SERVICE_LIMITS } from '#agent/features/deploy/services/public/limits.ts';
import { failuresOfKeptPath } from './kept-paths.ts';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { patient, type TransferReport } from '#agent/features/storage/objects/public/transfer.ts';
import { renamedSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { Restore, RestoreStep } from '#agent/platform/contract/backup.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { isRemote, mayRunOwn } from '#agent/platform/peers/remote.ts';
import { errors, isTargetFault } from '../storage/errors.ts';
import type { VolumeRestore } from './volume-restore.ts';
import { kindsOf } from '../state/kinds.ts';
import type { Attempt, RestoreRequest } from '../public/restore.ts';
import {
  BACKUP_SCHEDULE,
  blobName,
  hostPathOf,
  keyOf,
  type SavedItem,
  SERVICE,
  titleOf,
  withNeeds,
} from '../state/manifest.ts';
import type { SavedState } from '../format/saved-state.ts';
import { omissionsOf, stateOfMesh } from '../run/state-backup.ts';

const START_MS_MAX = 10 * MINUTE;

export interface Planned {
  readonly item: SavedItem;
  readonly step: RestoreStep;
  readonly isLast: boolean;
}

export interface RestorePlan {
  readonly steps: Planned[];
  /** The items that cannot be restored, each with the reason. */
  readonly failed: TransferReport['failed'];
  /** Notes on the items that stay as they are, or were never in the backup. */
  readonly notes: string[];
  readonly loss: Attempt['loss'];
  readonly opened: Record<string, string>;
  needsKey: boolean;
}

export const emptyPlan = (): RestorePlan => ({
  steps: [],
  failed: [],
  notes: [],
  loss: undefined,
  opened: {},
  needsKey: false,
});

/** Gets an approval request signed, and waits until it has been carried out. */
export type Approve = (request: string | null) => Promise<void>;

const NO_STEP: RestoreStep = { apply: () => Promise.resolve() };

interface Sources {
  readonly client: AgentClient;
  readonly request: RestoreRequest;
  readonly features: readonly Feature[];
  readonly saved: SavedState;
  readonly volumes: VolumeRestore;
  readonly secretsKeys: readonly string[];
  readonly approve: Approve;
  readonly attempt?: Attempt | undefined;
}

export async function planRestore(sources: Sources, context: WorkContext): Promise<RestorePlan> {
  const { client, request, saved, attempt } = sources;
  const { app, secret } = request;
  const { manifest } = saved;
  const kinds = await kindsOf(sources.features);
  const listing = await stateOfMesh(client, manifest.parts, context);
  const existing = new Map(listing.items.map((item) => [keyOf(item), item]));
  const needed = new Set(manifest.items.flatMap(({ needs }) => needs));
  const wanted = manifest.items
    .filter((item) => item.isOnDemand !== true || needed.has(keyOf(item)))
    .filter(({ kind }) => kind !== BACKUP_SCHEDULE || !request.trial);
  const all = app === undefined ? wanted : withNeeds(findApp(app, manifest.items), manifest.items);
  const items = secret === undefined ? all : manifest.items.filter((item) => keyOf(item) === `secret ${secret}`);
  const restore = await restoreContext(sources, context);
  const loss = app === undefined ? undefined : await lossOf(app, sources, restore);
  const omitted = omissionsOf({ items, omitted: app === undefined ? manifest.omitted : [] });
  omitted.push(...manifest.outdated.map((name) => `the latest changes of ${name}, which that run could not read`));
  for (const path of manifest.excludes ?? [])
    if (app !== undefined && path.startsWith(`${app}/`))
      omitted.push(`${path} (excluded), so the restored volume lacks it`);
  const plan: RestorePlan = { ...emptyPlan(), loss, notes: omitted.map((text) => `not in the backup: ${text}`) };
  const order = [...kinds.keys()];
  const lost: SavedItem[] = [];
  for (const item of items.toSorted((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind))) {
    const { kind } = item;
    const name = kind === SERVICE ? (restore.copy?.to ?? item.name) : renamedSecret(item.name, restore.copy);
    const current = existing.get(keyOf({ kind, name }));
    const { state } = kinds.get(kind) ?? {};
    const confirmed = attempt?.grants[keyOf(item)];
    if (attempt !== undefined && confirmed === undefined) continue;
    const verify = (): Promise<void> => awaitHealthy(name, restore.api);
    if (attempt?.applied.includes(keyOf(item)) === true) {
      plan.steps.push({ item, step: kind === SERVICE ? { ...NO_STEP, verify } : NO_STEP, isLast: false });
      continue;
    }
    // An interrupted step leaves a service without replicas while it fills the host paths.
    const isHalfRestored =
      attempt !== undefined &&
      kind === SERVICE &&
      current !== undefined &&
      (await restore.api.call('services.list', { name }))[0]?.spec.replicas === 0;
    const isLost =
      current !== undefined && (kind === SERVICE || state?.isLost?.(current.value, restore.nodes) === true);
    // If the check fails, the listing decides.
    const lacksContent = (await state?.lacksContent?.(name, restore.api).catch(() => false)) === true;
    const isReplaced = lacksContent || isHalfRestored || (loss !== undefined && isLost);
    // The app keeps its present version, which does not need what the mesh has dropped since.
    if (loss === 'volumes' && current === undefined && !lacksContent) continue;
    if (current !== undefined && !isReplaced) {
      if (attempt !== undefined && kind === SERVICE)
        plan.steps.push({ item, step: { ...NO_STEP, verify }, isLast: false });
      else if (!isDeepStrictEqual(current.value, item.value)) plan.notes.push(keptNote(item));
      continue;
    }
    try {
      if (state === undefined) throw new Error('a newer version wrote it; upgrade with `robonet update`');
      const unlisted = listing.unlisted.find((each) => each.kind === kind);
      if (unlisted !== undefined && !lacksContent)
        throw new Error(`the mesh cannot tell whether it exists: ${unlisted.error}`);
      requireNeeds(item, lost);
      if (kind === SERVICE && loss === 'volumes') {
        const paths = await planHostPaths(item, sources, restore, plan, context);
        plan.notes.push(...(paths.notes ?? []));
        const volumes =
          attempt?.isImported === true ? NO_STEP : sources.volumes.planService(name, [], name, request.on);
        // The import comes last, because it restarts the app.
        const apply = (): Promise<unknown> => paths.apply().then(() => volumes.apply());
        plan.steps.push({ item, step: { ...volumes, apply, verify }, isLast: false });
        continue;
      }
      const step = await state.plan(
        { ...item, value: validate(state.schema, item.value) },
        {
          ...restore,
          checkKeptPath: async (path, node) => {
            const blob = blobOfPath(item.blobs, path) ?? '';
            plan.failed.push(...(await failuresOfKeptPath(restore.api, saved, { blob, path, node })));
          },
          read: (id) => saved.salvage(kind, id, plan.failed),
          readPrivate: (id) => readPrivate(sources, plan, kind, id),
        },
      );
      if (step === undefined) continue;
      if (typeof step !== 'string' && confirmed !== undefined && !isDeepStrictEqual(step.grants ?? [], confirmed))
        throw new Error('its rights differ from those that were confirmed; restore again');
      if (typeof step === 'string') plan.notes.push(`${titleOf(item)} does not return: ${step}`);
      else
        plan.steps.push({
          item: name === item.name ? item : { ...item, label: name },
          step,
          isLast: state.isLast === true,
        });
    } catch (error) {
      plan.failed.push(failureOf(item, error, context));
      lost.push(item);
    }
  }
  return plan;
}

/** Fills the empty host paths of an app that keeps its definition. */
async function planHostPaths(
  { name, blobs }: SavedItem,
  { saved, request }: Sources,
  { api, nodes }: Pick<Restore, 'api' | 'nodes'>,
  { failed }: RestorePlan,
  { output }: WorkContext,
): Promise<RestoreStep> {
  const [app] = await api.call('services.list', { name });
  if (app === undefined) return NO_STEP;
  const place = app.replicas[0]?.node ?? app.spec.on[0];
  const node = nodes.find((each) => each.aid === place || each.name === place)?.name;
  if (node === undefined || !request.replace) return { ...NO_STEP, notes: hostPathWarnings(app.spec) };
  const notes: string[] = [];
  const held = new Map<string, string>();
  for (const path of dataPathsOf(app.spec)) {
    const id = blobOfPath(blobs, path);
    if (id === undefined) notes.push(`${path} stays as it is`);
    else if (saved.isEmpty(SERVICE, id))
      notes.push(`${path} is EMPTY in this generation; for earlier files, add --as-of`);
    else held.set(path, id);
  }
  return {
    notes: [
      ...notes,
      ...Array.from(held.keys(), (path) => `${path} stays as it is if it holds files, and is filled otherwise`),
    ],
    apply: async () => {
      for (const [path, id] of held) {
        const body = saved.salvage(SERVICE, id, failed);
        const { isFilled } = await api.call('services.fill-host-path', { name, node, path }, { body });
        output.line(printable(describeFill(path, node, isFilled)));
        if (!isFilled) failed.push(...(await failuresOfKeptPath(api, saved, { blob: id, path, node })));
      }
    },
  };
}

function blobOfPath(blobs: SavedItem['blobs'], path: string): string | undefined {
  return blobs.find(({ id }) => hostPathOf(blobName(SERVICE, id)) === path.replace(/\/$/, ''))?.id;
}

async function readPrivate(
  { saved, secretsKeys, attempt }: Sources,
  plan: RestorePlan,
  kind: string,
  id: string,
): Promise<string> {
  plan.needsKey = true;
  const text =
    attempt === undefined ? await saved.readPrivate(kind, id, secretsKeys) : attempt.opened[blobName(kind, id)];
  if (text === undefined) throw new Fault(errors.wrongRecoveryKey, 'the recovery key did not open it');
  plan.opened[blobName(kind, id)] = text;
  return text;
}

export function describeStep({ item, step: { grants = [], notes = [] } }: Planned): string {
  const rights = grants.length === 0 ? '' : `, with ${grants.join(', ')}`;
  return [`restore ${wordsFor(item)}${rights}`, ...notes].join('; ');
}

/**
 * Applies the steps, and returns the titles of the restored items. A failure stops only the items that depend on the
 * failed item.
 */
export async function applySteps(
  steps: readonly Planned[],
  failed: RestorePlan['failed'],
  { beforeLast, onApplied }: { beforeLast: () => Promise<void>; onApplied: ((item: string) => void) | undefined },
  context: WorkContext,
): Promise<string[]> {
  const lost: SavedItem[] = [];
  const attempt = async (item: SavedItem, work: () => Promise<unknown> | undefined): Promise<void> => {
    try {
      requireNeeds(item, lost);
      await work();
    } catch (error) {
      failed.push(failureOf(item, error, context));
      lost.push(item);
    }
  };
  const applied: Planned[] = [];
  const apply = async (isLast: boolean): Promise<void> => {
    for (const planned of steps.filter((each) => each.isLast === isLast))
      await attempt(planned.item, async () => {
        await planned.step.apply();
        applied.push(planned);
        onApplied?.(keyOf(planned.item));
        context.output.line(printable(`restored ${wordsFor(planned.item)}`));
      });
  };
  await apply(false);
  for (const { item, step } of applied.filter((each) => each.step.verify !== undefined)) {
    context.output.note(printable(`waiting for ${titleOf(item)}`));
    await attempt(item, () => step.verify?.());
  }
  await beforeLast();
  await apply(true);
  return applied.map(({ item }) => titleOf(item));
}

/**
 * Maps each former node name to a present node. A name that still exists maps to itself. Other names are spread over
 * the nodes with new names, or else over all nodes.
 */
export function substitutesOf(former: readonly string[], present: readonly string[]): Map<string, string> {
  const added = present.filter((name) => !former.includes(name));
  const takers = added.length > 0 ? added : present;
  const absent = former.filter((name) => !present.includes(name));
  return new Map([
    ...present.map((name) => [name, name] as const),
    ...absent.map((name, index) => [name, takers[index % takers.length] ?? name] as const),
  ]);
}

function requireNeeds({ needs }: SavedItem, lost: readonly SavedItem[]): void {
  const missing = lost.find((other) => needs.includes(keyOf(other)));
  if (missing !== undefined)
    throw new Error(`it needs ${wordsFor(missing) === titleOf(missing) ? 'the ' : ''}${wordsFor(missing)}`);
}

function failureOf(item: SavedItem, error: unknown, { signal }: WorkContext): RestorePlan['failed'][number] {
  signal.throwIfAborted();
  if (isTargetFault(error)) throw error;
  const next = isFault(error, ERROR_CODE.volumeChangeRefused) ? `. ${error.next}` : '';
  return { name: titleOf(item), error: messageOf(error) + next };
}

export function findApp(name: string, items: readonly SavedItem[]): SavedItem {
  const apps = items.filter(({ kind }) => kind === SERVICE);
  const found = apps.find((each) => each.name === name);
  if (found !== undefined) return found;
  const names = apps.map((each) => each.name).join(', ') || 'none';
  throw new Fault(objectErrors.storedFileNotFound, printable(`that generation has no app "${name}"; it has ${names}`), {
    next: inTerminal('Check the name, or choose another time with --as-of. Stored files need --files NAME.'),
  });
}

/**
 * Returns whether the restore replaces the whole app or only its volumes, or undefined if there is nothing to replace.
 * An app that is tied to lost nodes is deployed again. Throws if the app is intact and replacing it was not requested.
 */
async function lossOf(
  app: string,
  { volumes, attempt, request: { replace: replaces, secret, on } }: Sources,
  { api, copy, nodes, nodeFor }: Omit<Restore, 'read' | 'readPrivate' | 'checkKeptPath'>,
): Promise<'all' | 'volumes' | undefined> {
  if (secret !== undefined) return 'all';
  if (attempt !== undefined) {
    if (attempt.loss !== undefined && !attempt.isImported)
      await volumes.findLoss(app, nodeFor(''), replaces || attempt.loss === 'volumes');
    return attempt.loss;
  }
  const name = copy?.to ?? app;
  const spec = (await api.call('services.definitions', {})).find((each) => each.name === name)?.spec;
  const isLost = copy === undefined && (await volumes.findLoss(app, nodeFor(''), replaces));
  if (spec === undefined) return isLost ? 'all' : undefined;
  const hasNode =
    spec.on.length === 0 || nodes.some((node) => spec.on.includes(node.aid) || spec.on.includes(node.name));
  if (copy === undefined && on === undefined && !hasNode) await refuseOfflineDevices(name, spec.on, api);
  if (copy === undefined && spec.volumes !== undefined && !hasNode) return 'all';
  if (isLost) return 'volumes';
  if (replaces && copy === undefined) return 'all';
  throw new Fault(ERROR_CODE.invalidCommandLine, `${name} exists, and a restore does not replace it`, {
    next: inTerminal(`Restore a copy with --as NAME, or replace its data with \`robonet backup restore ${app}\`.`),
  });
}

/**
 * Throws if the app runs on a remote device. An offline remote device is not lost: it is probably still running its
 * app.
 */
async function refuseOfflineDevices(app: string, on: readonly string[], api: ApiCaller): Promise<void> {
  const { nodes } = await api.call('status', {});
  const device = nodes.find((node) => isRemote(node) && (on.includes(node.aid) || on.includes(node.name)));
  if (device !== undefined)
    throw new Fault(ERROR_CODE.noLinkToPeer, `${app} runs on the remote device ${device.name}, which is offline`, {
      next: advise`Restore it when the remote device is back. ${inTerminal('If it is gone for good, remove it first, or choose a node with --on.')}`,
    });
}

/**
 * Waits until a replica of the app is healthy, or throws. After a short import, a replica keeps its earlier state until
 * its next check, and then until it has been started.
 */
async function awaitHealthy(name: string, api: ApiCaller): Promise<void> {
  await systemClock.sleep(SERVICE_LIMITS.checkMs);
  for (let waitedMs = 0; waitedMs < START_MS_MAX; waitedMs += SECOND) {
    const [app] = await api.call('services.list', { name });
    const started = app?.replicas.filter(
      ({ containers }) => containers !== undefined || app.spec.containers === undefined,
    );
    if (app?.spec.replicas === 0 || started?.some(({ state }) => state === 'healthy' || state === 'exited') === true)
      return;
    await systemClock.sleep(SECOND);
  }
  throw new Error(`its data is back, but it is not healthy yet; see \`robonet service list ${name}\``);
}

async function restoreContext(
  { client, request, saved, volumes, approve, attempt }: Sources,
  context: WorkContext,
): Promise<Omit<Restore, 'read' | 'readPrivate' | 'checkKeptPath'>> {
  const status = await client.call('status', {});
  const marks = request.app === undefined ? saved.manifest.items.filter(({ kind }) => kind === REMOTE_DEVICE) : [];
  // A whole restore marks its remote devices first. Even if that fails, they must not take the place of other nodes.
  const devices = status.nodes
    .filter((node) => isRemote(node) || (!node.self && marks.some(({ name }) => name === node.name)))
    .map(({ name }) => name);
  const nodes = status.nodes
    .filter(({ self, liveness, access }) => self || (liveness === 'up' && mayRunOwn({ access })))
    .map(({ aid, name, capabilities }) => ({
      aid,
      name,
      architecture: capabilities?.arch ?? '',
      isRemote: devices.includes(name),
    }))
    .sort((a, b) => a.name.localeCompare(b.name));
  const { on, app: from = '', as: to = from } = request;
  const chosen = on === undefined ? undefined : findNode(status, on).name;
  const substitutes = substitutesOf(
    saved.manifest.nodes,
    nodes.filter((node) => !node.isRemote).map(({ name }) => name),
  );
  const copy = to === from ? undefined : { from, to };
  // A remote device gets its own apps back, and replaces no other node.
  const nodeFor = (name: string): string =>
    chosen ?? devices.find((each) => each === name) ?? substitutes.get(name) ?? status.self.name;
  const absent = saved.manifest.nodes.filter((name) => !status.nodes.some((node) => node.name === name));
  return {
    api: withoutDeadline(client, context),
    nodes,
    copy,
    nodeFor,
    replacedNodes: new Map(absent.map((name) => [name, nodeFor(name)])),
    report: (text) => context.output.line(printable(text)),
    approve: (response) => approve(response.request ?? null),
    planVolumes: (service, names, node) =>
      attempt?.isImported === true ? NO_STEP : volumes.planService(service, names, copy?.to ?? service, node, nodeFor),
  };
}

function withoutDeadline(client: AgentClient, context: WorkContext): ApiCaller {
  return {
    call: (method, input, options) => client.call(method, input, { ...patient(context), ...options }),
    stream: (method, input, options) => client.stream(method, input, { ...patient(context), ...options }),
  };
}

/** Names an item after a verb. Its title is also stored and compared, so that keeps a secret's generated name. */
function wordsFor(item: SavedItem): string {
  return itemWords(titleOf(item));
}

function keptNote(item: SavedItem): string {
  const words = wordsFor(item);
  return words === titleOf(item) ? `${words} exists, and stays as it is` : `the mesh keeps ${words} unchanged`;
}
