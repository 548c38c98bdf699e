/** The part of `robonet app export --with-data` that fetches an app's volumes and images. */
import { createReadStream, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { type ExportedImage, exportImage } from '#agent/features/deploy/images/public/export-image.ts';
import { type ArchiveEntry, tarOf } from '#agent/features/deploy/images/public/tar-archive.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { readSource, refusal } from '#agent/features/deploy/services/public/compose/read-source.ts';
import { PRIVATE_VALUES } from '#agent/features/deploy/services/public/containers.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { child, entriesOf } from '#agent/lib/compose/field.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { assert } from '#core/errors/assert.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { entriesOf as archiveEntries } from '#core/node/local-archive.ts';
import { portablePath } from '#core/node/portable-path.ts';
import { printable } from '#core/terminal/table.ts';
import { holdersOf } from './copy-from-volume.ts';
import {
  DATA_FOLDER,
  dockerFilesOf,
  type ExportedContainer,
  imageFile,
  ownerFile,
  volumeFile,
  volumesOf,
} from './docker-export.ts';
import { recoverDatabases, writableFilesOf } from './export-files-beside.ts';
import { containerNames, findApp } from './find-app.ts';

/** Host paths that belong to the system, and hold none of an app's data. */
const SYSTEM_PATH = /^\/(?:dev|proc|sys|run|var\/run|etc\/localtime|etc\/timezone)(?:\/|$)/;

interface Order {
  readonly name: string;
  readonly source: AppSource;
  readonly folder: string;
  /** Gives the path on this computer of one of the source's files. */
  readonly place: (path: string) => string;
  readonly node: string | undefined;
}

export interface DataExport {
  readonly files: readonly string[];
  /** What the app has, and the export lacks. Call it after `write`. */
  readonly omitted: () => readonly string[];
  readonly write: () => Promise<void>;
}

export async function planDataExport(client: AgentClient, order: Order, context: VerbContext): Promise<DataExport> {
  const { name, source, folder, place } = order;
  const { output, signal } = context;
  const app = await findApp(client, name, context);
  const { project, findings, tree } = readSource(name, source, []);
  if (project === undefined) throw refusal(findings.errors, tree.directory);
  const running = containerNames(app).filter((each) => project.declaredServices.includes(each));
  const listed = await client.call('images.list', {}, { signal });
  const omitted = Object.entries(app.spec.secrets).flatMap(([key, secret]) =>
    key === PRIVATE_VALUES ? [] : `the secret ${secret}`,
  );
  const { volumes: all } = await client.call('volumes.inventory', {}, { signal });
  const existing = [...new Set(all.flatMap((each) => (namesSet(name, each.service) ? each.name : [])))];
  // Undefined if an inactive service needs a file that the mesh lacks.
  const whole = readSource(name, { ...source, profiles: ['*'], services: [] }, existing).app;
  const inactive = project.declaredServices
    .filter((service) => !running.includes(service))
    .map((service) => {
      const mounts = whole?.spec.containers[service]?.mounts ?? [];
      return {
        name: service,
        mounts: mounts.filter((each) => each.type === 'volume' && existing.includes(each.source)),
      };
    });
  const mounted = running.flatMap((container) => volumesOf(app.spec.containers?.[container] ?? {}));
  const ofInactive = [...new Set(inactive.flatMap(volumesOf))].filter((volume) => !mounted.includes(volume));
  const embedded = new Map<string, ExportedImage>();
  const containers = await Array.fromAsync(running, async (container): Promise<ExportedContainer> => {
    const spec = app.spec.containers?.[container];
    assert(spec?.pin !== undefined, 'each deployed container has a pin');
    const { digest } = spec.pin;
    const seeds = [...volumesOf(spec), ...(container === running[0] ? ofInactive : [])];
    const image = await exportImage(client, spec.pin, signal);
    omitted.push(...foldersOutsideVolumes(container, spec, image));
    const isInRegistry = listed.some((each) => each.digest === digest && !each.isPushed);
    if (isInRegistry)
      return {
        name: container,
        spec,
        seeds,
        platform: undefined,
        base: [`FROM ${spec.image.replace(/@.*/, '')}@${digest}`],
      };
    embedded.set(imageFile(digest), image);
    const base = ['FROM scratch', `ADD ${imageFile(digest)} /`, ...image.instructions];
    return { name: container, spec, seeds, platform: image.platform, base };
  });
  const volumes = await volumesToExport(client, app, containers, order.node, context);

  for (const unused of existing.filter((each) => !volumes.some(({ volume }) => volume === each)))
    if (whole === undefined) omitted.push(`the volume ${unused}`);
    else output.complain(printable(`The volume ${unused} is left out, because no service of ${name} mounts it.`));
  if (app.spec.schedules !== undefined) output.note(`Docker does not run the scheduled commands of ${name}.`);

  const inFolder = (path: string): string => portablePath(relative(folder, place(path)));
  const dataFolder = join(folder, DATA_FOLDER);
  const texts = dockerFilesOf({
    name,
    stamp: new Date(systemClock.wall()).toISOString().replace(/\D/g, '').slice(0, 14),
    containers,
    inactive,
    externalNetworks: entriesOf(child(project.model, 'networks')).flatMap(([key, network]) =>
      child(network, 'external')?.value === true ? key : [],
    ),
    composeFiles: project.rootFiles.map(inFolder),
    envFiles: (source.envFiles ?? []).map(inFolder),
    context: portablePath(relative(dirname(place(project.rootFiles[0] ?? '')), dataFolder)),
  });
  const save = (file: string, content: AsyncIterable<Uint8Array>): Promise<void> =>
    writeFile(join(dataFolder, file), withProgress(content, context, { bytes: 0 }), { mode: 0o600, flush: true });
  const write = async (): Promise<void> => {
    mkdirSync(dataFolder, { mode: 0o700 });
    // One snapshot has all replicated volumes as of the same instant.
    const replicated = volumes.find(({ isLocal }) => !isLocal);
    const snapshot =
      replicated && (await client.call('volumes.checkpoint', { volume: replicated.set }, { signal, timeoutMs: 0 }));
    for (const { set, volume, isLocal } of volumes.toSorted((a, b) => Number(a.isLocal) - Number(b.isLocal))) {
      output.note(printable(`Copying the volume ${volume}.`));
      const input = { volume: `${set}/${volume}`, snapshot: isLocal ? undefined : snapshot };
      await save(volumeFile(volume), client.stream('volumes.export', input, { signal }));
      const archive = join(dataFolder, volumeFile(volume));
      using scratch = mkdtempDisposableSync(join(dataFolder, 'scratch-'));
      const recovery = await recoverDatabases(archive, writableFilesOf(containers, volume), scratch.path);
      omitted.push(...recovery.omitted);
      await save(ownerFile(volume), await topFolderOf(archive, volume, recovery.databases));
    }
    for (const [file, image] of embedded) await save(file, image.files());
    for (const [path, text] of texts) writeFileSync(join(folder, path), text, { flush: true });
  };
  const archives = [...volumes.flatMap(({ volume }) => [volumeFile(volume), ownerFile(volume)]), ...embedded.keys()];
  const files = [...archives.map((file) => join(dataFolder, file)), ...texts.keys().map((path) => join(folder, path))];
  return { files, omitted: () => [...new Set(omitted)], write };
}

function foldersOutsideVolumes(container: string, { mounts = [] }: ContainerSpec, image: ExportedImage): string[] {
  const hostPaths = mounts.flatMap((mount) =>
    mount.type === 'host' && !SYSTEM_PATH.test(mount.source) ? mount.source : [],
  );
  const unnamed = image.volumes.filter((path) => !mounts.some(({ target }) => `${path}/`.startsWith(`${target}/`)));
  return [
    ...hostPaths.map((path) => `the host path ${path}`),
    ...unnamed.map((path) => `${container}:${path}, which is in no volume`),
  ];
}

async function volumesToExport(
  client: AgentClient,
  app: ServiceView,
  containers: readonly ExportedContainer[],
  node: string | undefined,
  context: VerbContext,
): ReturnType<typeof holdersOf> {
  const { name, replicas } = app;
  const wanted = [...new Set(containers.flatMap(({ seeds }) => seeds))];
  if (wanted.length === 0) return [];
  const volumes = (await holdersOf(client, app, node, context)).filter(({ volume }) => wanted.includes(volume));
  const refused = (text: string, next: string): Fault => new Fault(errors.appFilesNotCopied, text, { next });
  if (volumes.length > wanted.length) throw refused(`each node of ${name} has its own data`, 'Name one with --on.');
  const missing = wanted.find((each) => !volumes.some(({ volume }) => volume === each));
  if (missing !== undefined) throw refused(`${name} has no volume ${missing} there`, 'See `robonet volume list`.');
  const changing = volumes.find((each) => each.isLocal && replicas.some((replica) => replica.node === each.node));
  if (changing !== undefined)
    throw refused(
      `the volume ${changing.volume} has no snapshots, so a copy of it would be inconsistent while ${name} runs`,
      `Run \`robonet app stop ${name}\` first.`,
    );
  return volumes;
}

/** Returns an archive with the first entry of another under a new name, and with `files` in that folder. */
async function topFolderOf(
  archive: string,
  name: string,
  files: readonly ArchiveEntry[],
): Promise<AsyncIterable<Uint8Array>> {
  for await (const { header } of archiveEntries(createReadStream(archive)))
    return tarOf([
      { header: { ...header, name, pax: null } },
      ...files.map((file) => ({ ...file, header: { ...file.header, name: `${name}/${file.header.name}` } })),
    ]);
  throw new Error(`${archive} is empty`);
}
