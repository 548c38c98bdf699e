/**
 * Notices that a new app is an earlier one under another name. Under Docker, a project's data is in its folder and
 * follows a renaming. Here the folder has only the data from before the first deployment.
 */
import { existsSync } from 'node:fs';
import type { AgentClient } from '#agent/api/client.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import type { ServiceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { nativePath } from '#core/node/portable-path.ts';
import { printable } from '#core/terminal/table.ts';
import { errors } from './errors.ts';
import type { App } from './translation/app.ts';

interface Project {
  readonly app: App;
  readonly source: AppSource;
  /** True if the command line has chosen the name, as for a second app from one folder. */
  readonly isNamed: boolean;
}

/** Whether both definitions have a container of the same name and image that mounts the volume at the same path. */
function usesAlike({ spec, builds }: App, other: ServiceSpec, volume: string): boolean {
  const repositoryOf = (image = ''): string => image.replace(/(?::[^/]*)?(?:@.*)?$/, '');
  return Object.entries(spec.containers).some(([name, { image, mounts = [] }]) => {
    const { image: otherImage, mounts: otherMounts = [] } = other.containers?.[name] ?? {};
    // A built image is named after its project.
    const isSameImage =
      builds.some((build) => build.image === image) || repositoryOf(image) === repositoryOf(otherImage);
    const targetsIn = (all: typeof mounts): readonly string[] =>
      all.flatMap((mount) => (mount.type === 'volume' && mount.source === volume ? mount.target : []));
    return isSameImage && targetsIn(mounts).some((target) => targetsIn(otherMounts).includes(target));
  });
}

/** Throws if a new app would start from a folder or file whose newer data an earlier app has. */
export async function refuseStaleData(
  client: AgentClient,
  { app, source, isNamed }: Project,
  volumes: readonly { readonly service: string; readonly name: string }[],
  { signal, output }: VerbContext,
): Promise<void> {
  if (volumes.some(({ service }) => service === app.name)) return;
  const paths = new Map([...app.folders, ...app.files]);
  for (const { service: earlier, name: volume } of volumes.filter(({ name }) => paths.has(name))) {
    const history = await client.call('services.history', { name: earlier }, { signal }).catch(ignoreFault);
    const spec = history?.findLast((entry) => entry.spec !== null)?.spec;
    if (spec == null || !usesAlike(app, spec, volume)) continue;
    const view = await client.call('services.source', { name: earlier }, { signal }).catch(ignoreFault);
    const { host, directory } = view?.source ?? {};
    if (directory === undefined || host !== source.host) continue;
    const path = paths.get(volume) ?? '';
    const isRemoved = history?.at(-1)?.spec === null;
    const isSameProject = directory === source.directory ? isRemoved || !isNamed : !existsSync(nativePath(directory));
    if (!isSameProject) {
      output.note(printable(`${app.name} does not get what ${earlier} has written to its volume ${volume}.`));
      return;
    }
    throw new Fault(
      errors.invalidComposeFile,
      printable(`this project was deployed as ${earlier}, whose volume ${volume} has newer data than ${path}`),
      {
        next: printable(
          `To keep that data, run \`robonet app rename ${earlier} ${app.name}\` first, or add \`--name ${earlier}\`. To start a separate app from the older data, run \`robonet volume import ${app.name}/${volume} ${path}\` first.`,
        ),
      },
    );
  }
}
