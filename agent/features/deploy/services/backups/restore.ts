/** Restores a service from the command line: its files, its data, and then a deployment. */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { DeploymentView, Target } from '../public/deployment.ts';
import { describePrivileges, describeNodes } from '../public/containers.ts';
import { dataPathsOf, describeFill } from '../public/host-data.ts';
import { definitionWrite } from '../public/restored-writes.ts';
import { appSource, type AppSource } from '../public/source.ts';
import { serviceName, type ServiceSpec } from '../public/spec.ts';
import { newUploadKey, uploadFiles } from '../public/uploads.ts';
import { isPrivileged } from '../public/versions.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { Restore, RestoreStep, StateItem } from '#agent/platform/contract/backup.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { localPathsOf } from '../placement/devices.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { copyOf, mapContainers, parseBlobId, type SavedService } from '../records/saved-service.ts';
import { planOverrides } from './overrides.ts';
import { SECOND } from '#core/time/time.ts';
import { followDeployment } from '../public/follow-deployment.ts';

const UNPLACED_MS_MAX = 60_000;

type Deployed = Omit<Extract<Target, { kind: 'spec' }>, 'kind'>;

export async function planService(item: StateItem<SavedService>, restore: Restore): Promise<RestoreStep> {
  const { api, copy, read } = restore;
  const name = validate(serviceName, copy?.to ?? item.name);
  if (item.value.spec.sealed !== undefined)
    throw new Error('no node could decrypt its definition when this backup was made; restore a later backup');
  const blobs = (item.blobs ?? []).map(({ id }) => ({ id, ...parseBlobId(id) }));
  const { files = [], source: sources = [], host = [] } = Object.groupBy(blobs, ({ type }) => type);
  const others = (await api.call('services.definitions', {})).map((each) => each.spec);
  const { spec: saved, notes } =
    copy === undefined ? { spec: item.value.spec, notes: [] } : copyOf(item.value.spec, copy, others);

  const node = chooseNode(item.value, restore);
  const on = [...new Set(saved.on.map((each) => (each === item.value.node ? node : restore.nodeFor(each))))];
  const replicas = Math.min(
    saved.replicas,
    on.length > 0 ? on.length : restore.nodes.filter(({ isRemote }) => isRemote !== true).length,
  );
  const spec = { ...saved, on, replicas };
  if (replicas < saved.replicas) notes.push(`${replicas} of its ${saved.replicas} replicas`);
  // The description of every node ends in a comma of its own.
  const comma = on.length > 0 ? ',' : '';
  if (spec.mode === 'global') notes.push(`on ${describeNodes(spec)}${comma} each with its own data`);
  else if (spec.volumes !== undefined || on.length > 0) notes.push(`on ${node}`);

  const volumes = restore.planVolumes(item.name, Object.keys(spec.volumes ?? {}), node);
  const bundles = files.map(({ id }) => read(id));
  const archives = new Map(copy === undefined ? host.map(({ id, reference }) => [reference, read(id)]) : []);
  await requirePaths(spec, [...archives.keys()], node, restore);
  notes.push(...[...archives.keys()].map((path) => `${path} is filled unless it holds files`));
  // The source of a copy would bring back the original's ports and names.
  const original = copy === undefined ? await readSource(sources[0]?.id, restore, notes) : undefined;
  // As with `app up --on`, so that the next update does not look for the nodes in the Compose file.
  const hasMoved = saved.on.some((each) => !on.includes(each));
  const source = original !== undefined && hasMoved ? { ...original, on } : original;

  const deployed = source === undefined ? withoutOwnerFiles(spec) : spec;
  const identities = restore.nodes.filter((each) => on.includes(each.name)).map(({ aid }) => aid);
  const replicaCounts = archives.size > 0 ? [0, replicas] : [replicas];
  const overrides = item.value.overrides && planOverrides(name, item.value.overrides, restore);

  let started: DeploymentView | undefined;
  return {
    grants: isPrivileged(spec) ? [describePrivileges(spec, name)] : [],
    notes: [...notes, ...(volumes.notes ?? []), ...(overrides?.notes ?? [])],
    writes: replicaCounts.map((count) => definitionWrite(name, { ...deployed, on: identities, replicas: count })),
    apply: async () => {
      const key = newUploadKey();
      const uploads = {
        key,
        digests: await Array.fromAsync(bundles, async (body) => uploadFiles(api, await text(body), key)),
      };
      await volumes.apply();
      const pinned = await withCurrentPins(deployed, restore);
      if (archives.size > 0) await fillHostPaths(name, { spec: pinned, uploads }, node, archives, restore);
      started = await deploy(name, { spec: pinned, source, uploads }, restore);
      if (overrides === undefined) return;
      await follow(started, restore);
      await overrides.apply();
    },
    verify: async () => {
      if (started !== undefined) await follow(started, restore);
    },
  };
}

/**
 * Returns the node to restore the service on: the replacement of its former node, unless only another node has the
 * architecture of its images.
 */
function chooseNode({ spec, node }: SavedService, { nodes, nodeFor }: Restore): string {
  const heir = nodes.find(({ name }) => name === nodeFor(node));
  // An app that names a remote device stays on it, even while the remote device is offline.
  const isKept = heir === undefined || (heir.isRemote === true && spec.mode === 'global');
  if (isKept && spec.on.includes(node)) return nodeFor(node);
  const pins = Object.values(spec.containers ?? {}).flatMap(({ pin }) => pin ?? []);
  const isOnlyOn = (name: string): boolean => spec.on.length > 0 && spec.on.every((each) => nodeFor(each) === name);
  const allowed = nodes.filter(({ name, isRemote }) => isRemote !== true || isOnlyOn(name));
  const fitting = allowed.filter(({ architecture }) => pins.every((pin) => pin.architectures.includes(architecture)));
  return (fitting.find(({ name }) => name === nodeFor(node)) ?? fitting[0])?.name ?? nodeFor(node);
}

/**
 * Throws if the node lacks a host path or hardware device that the backup does not supply. An app that starts on an
 * empty folder may conclude that its files were deleted.
 */
async function requirePaths(spec: ServiceSpec, held: readonly string[], node: string, { api }: Restore): Promise<void> {
  const devices = localPathsOf(spec).filter((path) => path.startsWith('/dev/'));
  const paths = [...dataPathsOf(spec).filter((path) => !held.includes(path)), ...devices];
  const missing = paths.length === 0 ? [] : await api.call('services.missing-paths', { node, paths });
  if (missing.length > 0)
    throw new Error(
      `${node} lacks ${missing.join(', ')}, which is not in the backup; attach or create it, or choose a node with --on, and restore again`,
    );
}

async function readSource(
  id: string | undefined,
  { readPrivate, nodeFor }: Restore,
  notes: string[],
): Promise<AppSource | undefined> {
  if (id === undefined) return undefined;
  try {
    const source = validate(appSource, JSON.parse(await readPrivate(id)));
    return { ...source, on: source.on?.map(nodeFor) };
  } catch (error) {
    if (!isFault(error, ERROR_CODE.wrongRecoveryKey) && !isFault(error, ERROR_CODE.fileStoreBackupUnusable))
      throw error;
    notes.push(`without its Compose files: ${error.message}`);
    return undefined;
  }
}

/**
 * Returns the definition without the owner's files for its volumes, because the restored volumes already contain them.
 */
function withoutOwnerFiles(spec: ServiceSpec): ServiceSpec {
  return mapContainers(spec, (each) => ({
    ...each,
    mounts: each.mounts?.map((mount) => (mount.type === 'volume' ? { ...mount, ownerFiles: undefined } : mount)),
  }));
}

/**
 * Pins each container to its saved digest, with the architectures that this mesh has for it. If the mesh lacks that
 * digest, the container's image name is resolved again.
 */
async function withCurrentPins(spec: ServiceSpec, { api }: Restore): Promise<ServiceSpec> {
  if (spec.containers === undefined) return spec;
  const images = await api.call('images.list', {});
  const containers = await Array.fromAsync(Object.entries(spec.containers), async ([name, each]) => {
    const same = images.find((image) => image.digest === each.pin?.digest);
    const { digest, architectures } = same ?? (await api.call('images.resolve', { image: each.image }));
    return [name, { ...each, pin: { digest, architectures } }] as const;
  });
  return { ...spec, containers: Object.fromEntries(containers) };
}

/**
 * Restores the host paths from their archives. A node writes only to an approved path, so the service is first created
 * and approved with zero replicas.
 */
async function fillHostPaths(
  name: string,
  { spec, uploads }: Deployed,
  node: string,
  archives: ReadonlyMap<string, AsyncIterable<Uint8Array>>,
  restore: Restore,
): Promise<void> {
  const { api, report, checkKeptPath } = restore;
  await deploy(name, { spec: { ...spec, replicas: 0 }, uploads }, restore);
  try {
    for (const [path, body] of archives) {
      const { isFilled } = await api.call('services.fill-host-path', { name, node, path }, { body });
      report(describeFill(path, node, isFilled));
      if (!isFilled) await checkKeptPath(path, node);
    }
  } catch (error) {
    // Remove the service, or the next restore would consider it complete. This also runs after Ctrl-C.
    await api.call('services.stop', { name }, { signal: new AbortController().signal });
    throw error;
  }
}

async function deploy(name: string, target: Deployed, restore: Restore): Promise<DeploymentView> {
  const { spec } = target;
  const body = Readable.from([Buffer.from(JSON.stringify({ kind: 'spec', ...target }))]);
  const started = await restore.api.call('services.deploy', { name, skipPlacement: spec.mode === 'global' }, { body });
  await follow(started, restore, 'committed');
  return started;
}

/** Throws unless the deployment succeeds. It waits a while for a node, because the restore may just have prepared one. */
async function follow(started: DeploymentView, { api, approve }: Restore, until?: 'committed'): Promise<void> {
  const work = { output: { note: () => undefined }, signal: new AbortController().signal };
  const options = { approve: (request: string) => approve({ request }), until };
  let unplacedAt: number | undefined;
  for (; ; await systemClock.sleep(SECOND)) {
    const { deployment, waiting } = await followDeployment(api, started, work, options);
    if (deployment.error !== null) throw new Error(deployment.error.message);
    if (waiting === undefined) return;
    unplacedAt ??= systemClock.mono();
    if (systemClock.mono() - unplacedAt > UNPLACED_MS_MAX)
      throw new Error(`it waits for a node: ${waiting.unplaced ?? ''}`);
  }
}
