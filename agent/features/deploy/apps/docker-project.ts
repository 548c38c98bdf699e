/** Finds the containers that Docker runs for a Compose project, and checks that they match the project's files. */
import { execFile } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import * as z from 'zod';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { isWithin } from '#agent/features/deploy/services/public/compose/source-tree.ts';
import type { DockerVolume } from '#agent/features/deploy/services/public/deployment.ts';
import type { App } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import { type ContainerSpec, startOrder } from '#agent/platform/workloads/container-spec.ts';
import { dockerEndpoints } from '#agent/platform/workloads/docker-neighbours.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';

const dockerContainer = z.object({
  Id: z.string(),
  Name: z.string(),
  Image: z.string(),
  State: z.object({ Running: z.boolean() }),
  Config: z.object({ Image: z.string(), Labels: z.record(z.string(), z.string()).nullable() }),
  HostConfig: z.object({ RestartPolicy: z.object({ Name: z.string() }) }),
  NetworkSettings: dockerEndpoints,
  Mounts: z.array(
    z.object({
      Type: z.string(),
      Name: z.string().optional(),
      Source: z.string(),
      Destination: z.string(),
      RW: z.boolean().optional(),
    }),
  ),
});
export type DockerContainer = z.infer<typeof dockerContainer>;
/** A Docker container, with the names that the app uses for the container and for its image. */
export type Matched = DockerContainer & { readonly container: string; readonly image: string };

const ANONYMOUS_VOLUME = /\/[\da-f]{64}\/_data$/;
const APPLY_FILES =
  'Run `docker compose up -d` with the same files, profiles and variables. Use `sudo -E` to keep your variables.';

export const ON_ANOTHER_NODE = 'If Docker runs the project on a node, name it as in attic-pi:/home/pi/wiki.';

export const refused = (text: string, next: string): Fault => new Fault(errors.invalidComposeFile, text, { next });
const labelOf = ({ Config }: DockerContainer, key: string): string =>
  Config.Labels?.[`com.docker.compose.${key}`] ?? '';
const byNumber = (a: DockerContainer, b: DockerContainer): number =>
  Number(labelOf(a, 'container-number')) - Number(labelOf(b, 'container-number'));
const real = (path: string): string => (existsSync(path) ? realpathSync(path) : path);
const volumesOf = ({ Mounts }: DockerContainer): DockerContainer['Mounts'] =>
  Mounts.filter(({ Type }) => Type === 'volume');

export async function docker(...words: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)('docker', words, { maxBuffer: Infinity }).catch((error: unknown) => {
    throw refused(messageOf(error).trim(), `Check that Docker works on this machine. ${ON_ANOTHER_NODE}`);
  });
  return stdout;
}

export async function dockerContainers(): Promise<readonly DockerContainer[]> {
  const ids = (await docker('ps', '--all', '--quiet')).split('\n').filter(Boolean);
  return ids.length === 0 ? [] : dockerContainer.array().parse(JSON.parse(await docker('inspect', ...ids)));
}

/**
 * Returns the project's Docker containers in start order. Throws if they differ from the app's definition, so that the
 * app would start with different data.
 */
export function matchContainers(app: App, project: string, all: readonly DockerContainer[]): readonly Matched[] {
  const own = all.filter((each) => labelOf(each, 'project') === project && labelOf(each, 'oneoff') !== 'True');
  const matched = startOrder(app.spec.containers).map((container) => {
    const spec = app.spec.containers[container] as ContainerSpec;
    const { service = container, number = 1 } = app.replicas.get(container) ?? {};
    const found = own.filter((each) => labelOf(each, 'service') === service).sort(byNumber)[number - 1];
    if (found === undefined) throw refused(`Docker has no container ${container} in a project ${project}`, APPLY_FILES);
    const isBuilt = [`${project}-${service}`, `${project}_${service}`].includes(found.Config.Image);
    const difference = isBuilt || found.Config.Image === spec.image ? changedMount(app, spec, found) : 'its image';
    if (difference !== undefined)
      throw refused(`Docker's container ${container} differs from the file in ${difference}`, APPLY_FILES);
    return { ...found, container, image: spec.image };
  });
  const twice = matched.find((one) => matched.some(({ image, Image }) => image === one.image && Image !== one.Image));
  if (twice !== undefined) throw refused(`Docker runs two versions of ${twice.image}`, APPLY_FILES);

  const copied = [
    ...matched.flatMap(volumesOf).map(({ Source }) => Source),
    ...app.folders.values(),
    ...app.files.values(),
  ];
  const other = all
    .filter(({ Id, State }) => State.Running && !matched.some((each) => each.Id === Id))
    .find(
      (each) =>
        own.includes(each) || each.Mounts.some(({ Source }) => copied.some((path) => isWithin(path, Source || '/'))),
    );
  if (other === undefined) return matched;
  throw refused(
    `Docker's container ${other.Name.slice(1)} would stay behind, but belongs to the project or shares its data`,
    'Enable its profile with --profile, or stop it.',
  );
}

/**
 * Returns the target path of a mount whose source differs between the app's definition and Docker's container, if any.
 */
function changedMount(
  { folders, files }: App,
  { mounts = [] }: ContainerSpec,
  found: DockerContainer,
): string | undefined {
  const changed = mounts.find((mount) => {
    if (mount.type !== 'volume' && mount.type !== 'host') return false;
    const actual = found.Mounts.find(({ Destination }) => Destination === mount.target);
    if (actual?.Type !== 'bind') return actual === undefined || folders.has(mount.source);
    const file = files.get(mount.source);
    if (file !== undefined) return real(file) !== real(actual.Source);
    const path = mount.type === 'host' ? mount.source : folders.get(mount.source);
    const subpath = mount.type === 'volume' ? (mount.subpath ?? '') : '';
    return path === undefined || real(join(path, subpath)) !== real(actual.Source);
  });
  const unnamed = found.Mounts.filter(({ Destination }) => !mounts.some(({ target }) => target === Destination));
  return changed?.target ?? unnamed.find(({ Source }) => !ANONYMOUS_VOLUME.test(Source))?.Destination;
}

/**
 * Returns the Docker volumes whose data must be copied. Throws for a volume with options, such as a network share:
 * Docker unmounts it when its containers stop, so its copy would be empty.
 */
export async function volumesToCopy(app: App, containers: readonly Matched[]): Promise<readonly DockerVolume[]> {
  const volumes: DockerVolume[] = [];
  for (const { container, ...found } of containers)
    for (const { Name = '', Source: path, Destination: target } of volumesOf(found)) {
      const { type = 'volume' } = app.spec.containers[container]?.mounts?.find((each) => each.target === target) ?? {};
      if (type !== 'volume') continue;
      const driver = await docker('volume', 'inspect', '--format={{.Driver}}{{range .Options}} {{.}}{{end}}', Name);
      if (driver.trim() !== 'local' || !existsSync(path))
        throw refused(`Docker's volume ${Name} is no plain folder of this machine`, 'Use `robonet volume import`.');
      volumes.push({ container, target, path });
    }
  return volumes;
}
