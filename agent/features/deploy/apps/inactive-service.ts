/** Turns a service of an inactive profile into a guest for `robonet app run`, and brings its image and files to the mesh. */
import { randomUUID } from 'node:crypto';
import { isMap, parseDocument } from 'yaml';
import type { AgentClient } from '#agent/api/client.ts';
import { buildImages } from '#agent/features/deploy/services/public/compose/build-images.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { collectSource, readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import { readSource, refusal } from '#agent/features/deploy/services/public/compose/read-source.ts';
import { bytesOf, SourceTree } from '#agent/features/deploy/services/public/compose/source-tree.ts';
import type { App } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import { pendingDigest } from '#agent/features/deploy/services/public/compose/translation/mounts.ts';
import { PRIVATE_VALUES } from '#agent/features/deploy/services/public/containers.ts';
import type { Guest } from '#agent/features/deploy/services/public/guest.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { SEALING_VERSION } from '#agent/features/deploy/services/public/sealed-spec.ts';
import { newUploadKey, uploadFiles } from '#agent/features/deploy/services/public/uploads.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { child, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import type { ProjectOptions } from '#agent/lib/compose/project.ts';
import type {
  ContainerMount,
  ContainerSpec,
  ContainerValue,
  ImagePin,
} from '#agent/platform/workloads/container-spec.ts';
import { assert } from '#core/errors/assert.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { appNameOf, containerNames } from './find-app.ts';

export interface InactiveService {
  readonly name: string;
  /** The inactive service and those that the app runs. Together they decide which folders are volumes. */
  readonly services: readonly string[];
  /** How to read the Compose files, if the current folder has them. Otherwise the mesh's copy is used. */
  readonly local: ProjectOptions | undefined;
}

const refused = (text: string, next: string): Fault => new Fault(errors.invalidComposeFile, printable(text), { next });

/** Returns undefined unless `word` names a service that the app's Compose files declare, and that the app does not run. */
export async function inactiveService(
  client: AgentClient,
  app: ServiceView,
  word: string | undefined,
  context: VerbContext,
): Promise<InactiveService | undefined> {
  const running = containerNames(app);
  if (word === undefined || running.includes(word)) return undefined;
  const deployed = (await client.call('services.source', { name: app.name }, { signal: context.signal }))?.source;
  if (deployed === undefined) return undefined;
  const { composeFiles: files = [], envFiles = [] } = deployed;
  const options = { workingDirectory: process.cwd(), environment: context.env, files, envFiles };
  const local = (await appNameOf(undefined, context)) === app.name ? options : undefined;
  const declared = (local ? readApp(local).project?.declaredServices : declaredIn(deployed)) ?? [];
  if (!declared.includes(word)) return undefined;
  return { name: word, services: declared.filter((each) => each === word || running.includes(each)), local };
}

/** Reads only the names, because the values that the files need may be private. */
function declaredIn({ files }: AppSource): readonly string[] {
  return Object.entries(files).flatMap(([path, file]) => {
    const document = /\.(?:ya?ml|json)$/.test(path) ? parseDocument(bytesOf(file)?.toString() ?? '') : undefined;
    const services = document?.get('services');
    return isMap(services) ? services.items.map(({ key }) => String(key)) : [];
  });
}

export async function guestOf(
  client: AgentClient,
  view: ServiceView,
  { name, services, local }: InactiveService,
  context: VerbContext,
): Promise<Guest> {
  const { signal } = context;
  const inventory = await client.call('volumes.inventory', {}, { signal });
  const volumes = inventory.volumes.flatMap((each) => (namesSet(view.name, each.service) ? each.name : []));
  // A folder must be the same host path or volume as for the app's own containers.
  const deployed = local && (await client.call('services.source', { name: view.name }, { signal }))?.source;
  const reading =
    local && readApp({ ...local, services }, volumes, { uses: new SourceTree(deployed ?? { files: {} }).folderUses });
  const source = reading
    ? collectSource(reading).source
    : (await client.call('services.source', { name: view.name, withPrivate: true }, { signal, timeoutMs: 0 }))?.source;
  assert(source !== undefined, 'the service was found in a source');
  const { app, project, tree, findings } = readSource(view.name, { ...source, services }, volumes);
  const own = app?.spec.containers[name];
  if (app === undefined || project === undefined) throw refusal(findings.errors, tree.directory);
  if (own === undefined) throw refused(`${name} has no container`, 'Remove its `scale` or `replicas`.');

  const builds = app.builds.filter(({ service }) => service === name);
  // The mesh has only the files of the deployed services. A missing one would be mounted as an empty folder.
  const paths = itemsOf(child(project.model, 'services', name, 'volumes')).map((mount) => child(mount, 'source'));
  const lacksFile = paths.some((path) => path?.isRelative === true && tree.kindOf(textOf(path)) === 'missing');
  if (reading === undefined && (lacksFile || builds.length > 0))
    throw refused(`${name} needs files that the mesh does not have`, `Run this command in the folder of ${view.name}.`);
  requireNoSeeds(name, own, app, tree, volumes);
  const sources = {
    builds,
    baseBuilds: [...app.baseBuilds, ...app.builds.filter((each) => !builds.includes(each))],
    lookup: project.lookup,
  };
  await buildImages(client, sources, { on: view.spec.on, needs: view.spec.needs, pull: false }, context);

  // An agent of an earlier mesh version refuses the key, and stores all files of the app unencrypted.
  const { mesh } = await client.call('status', {}, { signal });
  const filesKey = (mesh?.version ?? 1) >= SEALING_VERSION ? newUploadKey() : undefined;
  const withFiles = async (mount: ContainerMount): Promise<ContainerMount> => {
    if (mount.type === 'volume' && mount.files !== undefined) {
      if (volumes.includes(mount.source)) return { ...mount, files: undefined };
      // Only a deployment keeps a volume in step with the owner's file.
      context.output.note(printable(`${mount.target} is read-only, because no running service has that file.`));
      return withFiles({ type: 'files', source: mount.files, target: mount.target, readOnly: true });
    }
    if (mount.type !== 'files') return mount;
    const files = tree.publicBundle(app.uploads.find((_, index) => pendingDigest(index) === mount.source)?.path ?? '');
    return { ...mount, source: await uploadFiles(client, JSON.stringify(files), filesKey, signal) };
  };
  const mounts = await Array.fromAsync(own.mounts ?? [], withFiles);
  const pin = await pull(client, own.image, app.alwaysPulled.includes(name), context);
  return {
    name,
    spec: { ...withValues({ ...own, mounts }, app, view), pin },
    ...(filesKey !== undefined && { filesKey }),
    salt: randomUUID(),
  };
}

/** A writable folder becomes a volume that only a deployment fills with the owner's files. */
function requireNoSeeds(
  name: string,
  { mounts = [] }: ContainerSpec,
  app: App,
  tree: SourceTree,
  existing: readonly string[],
): void {
  for (const [volume, { path }] of app.seeds) {
    const isMounted = mounts.some((mount) => mount.type === 'volume' && mount.source === volume);
    const hasFiles = tree.isPartial(path) || tree.bundle(path).some(({ content }) => content !== null);
    if (isMounted && hasFiles && !existing.includes(volume))
      throw refused(
        `${name} mounts ${tree.relative(path)} writable, and no running service has that folder`,
        'Add :ro to the mount, so that the files are copied. Let it write to an empty folder or a volume.',
      );
  }
}

/** Puts each private value in its place, because the app's own may lack it. A secret of the mesh must be the app's. */
function withValues(spec: ContainerSpec, app: App, view: ServiceView): ContainerSpec {
  const resolve = ({ secret, key }: Exclude<ContainerValue, string>): ContainerValue => {
    if (secret === PRIVATE_VALUES) return app.privateValues.get(key ?? '') ?? '';
    const wanted = app.spec.secrets[secret] ?? secret;
    const [variable] = Object.entries(view.spec.secrets).find(([, each]) => each === wanted) ?? [];
    if (variable !== undefined) return { secret: variable };
    throw refused(
      `no running service of ${view.name} has the secret ${wanted}`,
      'Give it to one, and run `robonet app up`.',
    );
  };
  const value = (each: ContainerValue): ContainerValue => (typeof each === 'string' ? each : resolve(each));
  return {
    ...spec,
    healthCheck: undefined,
    entrypoint: spec.entrypoint?.map(value),
    command: spec.command?.map(value),
    environment: Object.fromEntries(Object.entries(spec.environment ?? {}).map(([key, each]) => [key, value(each)])),
    mounts: spec.mounts?.map((mount) => {
      if (mount.type === 'text') return { ...mount, content: value(mount.content) };
      return mount.type === 'share' ? { ...mount, options: value(mount.options) } : mount;
    }),
  };
}

async function pull(
  client: AgentClient,
  image: string,
  refresh: boolean,
  { output, signal }: VerbContext,
): Promise<ImagePin> {
  for await (const { text, pin } of client.stream('images.pull', { image, refresh }, { signal })) {
    if (pin !== undefined) return pin;
    output.note(printable(text));
  }
  throw new Error('a pull ends with its pin');
}
