/**
 * The files with which Docker Compose starts an exported app. Pure.
 *
 * Docker fills a new volume from the image's files at its mount point, with their owners. So each container gets an
 * image that has its volumes' data under `SEEDS`. That needs neither root nor any program in the image.
 */
import { EXPORT_MARK } from '#agent/lib/compose/project.ts';
import type { ContainerMount, ContainerSpec } from '#agent/platform/workloads/container-spec.ts';

/** The folder for everything but the owner's own files, which are in `PROJECT_FOLDER`. */
export const DATA_FOLDER = 'data';
export const PROJECT_FOLDER = 'project';
const SEEDS = '/.robonet';

export const volumeFile = (volume: string): string => `volume-${volume}.tar`;
/**
 * An archive that goes on top of `volumeFile`. It has the volume's top folder, whose owner and mode Docker does not take
 * from that, and the databases to which their journals were applied.
 */
export const ownerFile = (volume: string): string => `owner-${volume}.tar`;
export const imageFile = (digest: string): string => `image-${digest.slice('sha256:'.length, 19)}.tar`;

export interface ExportedContainer {
  readonly name: string;
  readonly spec: ContainerSpec;
  /** The first lines of its Dockerfile, which give it the image that it runs now. */
  readonly base: readonly string[];
  readonly platform: string | undefined;
  /** The volumes that its image fills: its own, and perhaps those of inactive services. */
  readonly seeds: readonly string[];
}

export interface DockerExport {
  readonly name: string;
  /** Distinguishes this export's volumes and images from those that Docker has, as from before the app moved in. */
  readonly stamp: string;
  readonly containers: readonly ExportedContainer[];
  /** The services of the Compose files that the app does not run. */
  readonly inactive: readonly { readonly name: string; readonly mounts: readonly ContainerMount[] }[];
  readonly externalNetworks: readonly string[];
  /** The paths are relative to the export's folder. */
  readonly composeFiles: readonly string[];
  readonly envFiles: readonly string[];
  /** The path of `DATA_FOLDER` from the folder of the first Compose file. */
  readonly context: string;
}

/** JSON is YAML. Compose would replace variables. */
const value = (json: unknown): string => JSON.stringify(json).replaceAll('$', () => '$$');
const text = (lines: readonly string[]): string => `${lines.join('\n')}\n`;

export const volumesOf = ({ mounts = [] }: Pick<ContainerSpec, 'mounts'>): readonly string[] => [
  ...new Set(mounts.flatMap((mount) => (mount.type === 'volume' ? mount.source : []))),
];

/** Returns the text of each file, by its path in the export's folder. The last one makes the folder a project. */
export function dockerFilesOf(project: DockerExport): ReadonlyMap<string, string> {
  const { name, stamp, containers, inactive, externalNetworks, composeFiles, envFiles } = project;
  const volumes = [...new Set(containers.flatMap(({ seeds }) => seeds))];
  const override = [
    'services:',
    ...containers.flatMap((container) => serviceLines(project, container)),
    ...inactive.map(
      (each) => `  ${value(each.name)}: ${value({ profiles: ['not-deployed'], volumes: exportedMounts(each) })}`,
    ),
    ...(volumes.length > 0 ? ['volumes:'] : []),
    ...volumes.map((volume) => `  exported-${volume}: {name: ${value(`${name}_${volume}_${stamp}`)}}`),
    ...(externalNetworks.length > 0 ? ['networks:'] : []),
    ...externalNetworks.map((network) => `  ${value(network)}: {external: false}`),
  ];
  const overridePath = `${DATA_FOLDER}/compose.data.yaml`;
  const root = [
    `# Run \`docker compose up\` in this folder. ${PROJECT_FOLDER}/ has the app's own files, and ${DATA_FOLDER}/ its volumes and images.`,
    `name: ${value(name)}`,
    `${EXPORT_MARK}: ${value(stamp)}`,
    'include:',
    `  - path: ${value([...composeFiles, overridePath])}`,
    ...(envFiles.length > 0 ? [`    env_file: ${value(envFiles)}`] : []),
  ];
  return new Map([
    ...containers.map((each) => [`${DATA_FOLDER}/${each.name}.Dockerfile`, text(dockerfileOf(each))] as const),
    [overridePath, text(override)],
    ['compose.yaml', text(root)],
  ]);
}

function dockerfileOf({ base, seeds }: ExportedContainer): readonly string[] {
  return [
    ...base,
    ...seeds.flatMap((volume) => [
      `ADD ${volumeFile(volume)} ${SEEDS}/${volume}/`,
      `ADD ${ownerFile(volume)} ${SEEDS}/`,
    ]),
  ];
}

function exportedMounts({ mounts = [] }: Pick<ContainerSpec, 'mounts'>): readonly object[] {
  return mounts
    .filter((mount) => mount.type === 'volume')
    .map(({ source, target, readOnly = false, subpath }) => ({
      type: 'volume',
      source: `exported-${source}`,
      target,
      read_only: readOnly,
      volume: { nocopy: true, subpath },
    }));
}

function serviceLines(
  { name: app, stamp, context }: DockerExport,
  { name, spec, platform, seeds: filled }: ExportedContainer,
): string[] {
  const seeds = filled.map((volume) => ({
    type: 'volume',
    source: `exported-${volume}`,
    target: `${SEEDS}/${volume}`,
    read_only: true,
  }));
  const mounts = exportedMounts(spec);
  return [
    `  ${value(name)}:`,
    `    image: ${value(`localhost/${app}-${name.toLowerCase().replace(/[^a-z\d]+/g, '-')}-export:${stamp}`)}`,
    `    build: !override ${value({ context, dockerfile: `${name}.Dockerfile` })}`,
    '    pull_policy: never',
    '    profiles: !reset []',
    ...(platform === undefined ? [] : [`    platform: ${platform}`]),
    ...(seeds.length > 0 ? ['    volumes:'] : []),
    ...[...seeds, ...mounts].map((mount) => `      - ${value(mount)}`),
  ];
}
