/** Translates a Compose project to a service definition. Pure, apart from what it reads through `Host`. */
import { questionsIn } from '#agent/lib/compose/warnings.ts';
import { addAddresses } from './addresses.ts';
import { appName } from './app-name.ts';
import { IMAGE_VOLUME_PREFIX } from '#agent/features/deploy/services/public/implied-volumes.ts';
import { serviceName, type ServiceSpec, serviceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { containerName, type Containers, type ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { child, entriesOf, type Field, Findings, textOf, toJson } from '#agent/lib/compose/field.ts';
import type { Project } from '#agent/lib/compose/project.ts';
import { type Host, RESOURCES } from '#agent/lib/compose/sources.ts';
import { type Build, buildOf } from './build.ts';
import { containerOf } from './container.ts';
import { Draft } from './draft.ts';
import { type LocalPath, type MountedFolder, Mounts, type VolumeSource } from './mounts.ts';
import { checkNetworks } from './network.ts';
import { type Naming, namingOf, type PortsInUse, publishApp } from './publish.ts';
import { addReplicas, type Replica, runs } from './replicas.ts';
import { readSettings } from './settings.ts';
import { reportUnused } from './unsupported.ts';
import { schedulesOf } from './schedules.ts';
import { rolloutOf } from './rollout.ts';

export interface App {
  readonly name: string;
  /**
   * The service definition. It lacks the secret that will hold `privateValues`, and has a `pendingDigest` for each
   * upload.
   */
  readonly spec: ServiceSpec & { readonly containers: Containers };
  readonly uploads: readonly LocalPath[];
  /** The folder that fills each volume when the volume is created, by volume name. */
  readonly seeds: ReadonlyMap<string, LocalPath>;
  /** The project folder that each volume replaces, by volume name. The folder may be empty or missing. */
  readonly folders: ReadonlyMap<string, string>;
  /** The folders that are mounted by a relative path, by path. Host paths are left out. */
  readonly mountedFolders: ReadonlyMap<string, MountedFolder>;
  /** The writable file that fills each volume, by volume name. */
  readonly files: ReadonlyMap<string, string>;
  /** The name in Docker of each volume that must exist already, by volume name. */
  readonly externalVolumes: ReadonlyMap<string, string>;
  /** The entries of each container's `volumes_from`, by container. */
  readonly volumesFrom: ReadonlyMap<string, readonly VolumeSource[]>;
  /** Returns what `x-robonet` says of a volume, which may be one that only an image declares. */
  readonly volumeSettingsOf: (volume: string) => NonNullable<ServiceSpec['volumes']>[string];
  /** The name in the mesh of each renamed volume, keyed by its name in the Compose file. */
  readonly renamed: ReadonlyMap<string, string>;
  readonly privateValues: ReadonlyMap<string, string>;
  /** The keys of the private values of which the Compose file has a part. */
  readonly partlyPrivate: ReadonlySet<string>;
  /** The containers after the first of a service, by name. */
  readonly replicas: ReadonlyMap<string, Replica>;
  readonly builds: readonly Build[];
  /** The builds of services that run no container. They are built only if another build needs their image. */
  readonly baseBuilds: readonly Build[];
  /** Containers whose image is looked up at every deployment. */
  readonly alwaysPulled: readonly string[];
  /** Containers whose image the mesh must already have. */
  readonly neverPulled: readonly string[];
  readonly naming: Naming;
  /** What the app loses against Docker, which its owner must accept. */
  readonly losses: readonly string[];
}

/**
 * Translates a Compose project to an app. Returns undefined if `findings` has errors. `existing` names the volumes that
 * the app already has.
 */
export function appOf(
  project: Project,
  host: Host,
  findings: Findings,
  existing: readonly string[] = [],
  ports?: PortsInUse,
): App | undefined {
  const { model } = project;
  const draft = new Draft(project, host, findings);
  const settings = readSettings(model, findings);
  const mounts = new Mounts(draft, settings, existing);
  const services = entriesOf(child(model, 'services')).filter(([, service]) => runs(draft, service));
  const running = new Set(services.map(([name]) => name));
  const containers = Object.fromEntries(
    services.map(([name, service]) => [name, containerOf(draft, mounts, name, service, running)]),
  );
  const builds = services.flatMap(([name, service]) => {
    const build = buildOf(draft, name, service);
    if (build !== undefined) containers[name] = { ...containers[name], image: build.image };
    return build ?? [];
  });
  const mountsOf = (name: string, service: Field): ContainerSpec['mounts'] =>
    containerOf(draft, mounts, name, service, running).mounts;
  const replicas = addReplicas(draft, services, containers, mountsOf);
  const fieldOf = (container: string): Field =>
    new Map(services).get(replicas.get(container)?.service ?? container) as Field;
  addAddresses(draft, new Map(Object.keys(containers).map((container) => [container, fieldOf(container)])), containers);
  const baseBuilds = entriesOf(child(model, 'services'))
    .filter(([name]) => !running.has(name))
    .flatMap(([name, service]) => buildOf(new Draft(project, host, new Findings()), name, service) ?? []);
  const pulledWith = (policies: RegExp): readonly string[] =>
    services.filter(([, service]) => policies.test(textOf(draft.take(service, 'pull_policy')))).map(([name]) => name);
  const alwaysPulled = pulledWith(/^(?:always|daily|weekly|every_.+)$/);
  const neverPulled = pulledWith(/^never$/).filter((name) => !builds.some(({ service }) => service === name));
  const rollout = rolloutOf(draft, [...new Map(services).values()], settings);
  const schedules = schedulesOf(draft, settings, running);
  checkNetworks(draft);
  draft.concealVariables();
  for (const [name, service] of services) {
    if (!containerName.safeParse(name).success)
      findings.error(service.at, 'expected a name of at most 63 letters, digits, dots, dashes and underscores');
    reportUnused(draft, service);
  }
  for (const [, resource] of RESOURCES.flatMap((kind) => entriesOf(child(model, kind)))) {
    // Resources belong to one app, so their names in Docker do not matter.
    draft.take(resource, 'name');
    reportUnused(draft, resource);
  }
  for (const [volume, { field }] of settings.volumes)
    if (!mounts.volumes.has(volume) && !volume.startsWith(IMAGE_VOLUME_PREFIX))
      findings.error(field.at, `the app has no volume ${volume}; choose from: ${[...mounts.volumes].join(', ')}`);
  // Only a warning, because the volume may belong to a profile that is off.
  for (const [volume, { at }] of settings.renamed)
    if (!mounts.renamed.has(volume))
      findings.warn(
        'unusedRename',
        at,
        `no container mounts a volume ${volume}, so this is not applied; write \`NEW_NAME: OLD_NAME\``,
      );
  if (services.length === 0)
    findings.error(model.at, 'no service is enabled; add one under `services:`, or choose a profile with --profile');
  if ((settings.fields.replicas ?? 1) > 1 && mounts.volumes.size > 0)
    findings.error(
      settings.field.at,
      'an app with volumes has one replica; remove `replicas`, or use `deploy.mode: global`',
    );

  const name = appName(textOf(child(model, 'name')));
  if (!serviceName.safeParse(name).success)
    findings.error(model.at, `the name ${name} is longer than 40 characters; choose another`);
  const volumeSettingsOf: App['volumeSettingsOf'] = (volume) => {
    const { copies = settings.copies, windowMs = settings.windowMs } = settings.volumes.get(volume) ?? {};
    return { copies, ...(windowMs !== undefined && { windowMs }) };
  };
  const volumes = [...mounts.volumes].map((volume) => [volume, volumeSettingsOf(volume)] as const);
  const { on, needs, fields } = settings;
  const publish = child(settings.field, 'publish');
  const published = publishApp(name, publish && toJson(publish), containers, ports);
  const given = {
    ...published,
    on,
    needs,
    ...fields,
    ...rollout,
    schedules,
    secrets: Object.fromEntries(draft.secrets),
    volumes: volumes.length > 0 ? Object.fromEntries(volumes) : undefined,
  };
  if (findings.errors.length > 0) return undefined;
  const { data, error } = serviceSpec.safeParse(given);
  for (const { path, message } of error?.issues ?? [])
    findings.error(settings.field.at, `${path.join('.')}: ${message}`);
  return (
    data && {
      name,
      spec: { ...data, containers: published.containers },
      uploads: mounts.uploads,
      seeds: mounts.seeds,
      folders: mounts.folders,
      mountedFolders: mounts.mountedFolders,
      files: mounts.files,
      externalVolumes: mounts.externalVolumes,
      volumesFrom: mounts.volumesFrom,
      volumeSettingsOf,
      renamed: mounts.renamed,
      privateValues: draft.privateValues,
      partlyPrivate: draft.partlyPrivate,
      replicas,
      builds,
      baseBuilds,
      alwaysPulled,
      neverPulled,
      losses: questionsIn(findings.warnings),
      naming: namingOf(publish && toJson(publish), containers),
    }
  );
}
