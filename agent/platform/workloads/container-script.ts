/** The script that creates, starts, stops and checks one container, and the files that it reads. Pure. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { SECOND } from '#core/time/time.ts';
import { PATH } from '../sandbox/sandbox.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import {
  CONTAINER_FACTS,
  containerUnit,
  containerArguments,
  endpointArguments,
  healthCheckOf,
  podmanName,
  qualifiedNamesOf,
  quoted,
  resolverOf,
  RUN_OPTIONS,
  seconds,
  shellFunction,
  shellVariables,
} from './container-arguments.ts';
import { settingsFileOf, withDockerDefaults } from './container-defaults.ts';
import { fingerprintOf } from './container-fingerprint.ts';
import { lockFolderOf } from './container-locks.ts';
import { eachFileFunction, file, mountsOf, SUBPATHS } from './container-mounts.ts';
import { nameResolutionOf } from './container-names.ts';
import { type PlannedContainer, type ScriptPart, type ServiceContext, specsOf } from './container-plan.ts';
import { type ContainerSpec, mountsWritableFile, namespaceOwnersOf } from './container-spec.ts';
import { portGuardVariables } from './container-ports.ts';
import { portZoneVariables } from './container-udp.ts';
import { bindTo } from './container-units.ts';
import { type BundledFile, type ContainerGroup, IMAGE_FACTS, UNGATED_DATA } from './containers.ts';
import { LOG_LIMIT_PROPERTIES } from './log-limit.ts';
import { unitOf } from './systemd-driver.ts';
import type { ServiceWorkload } from './workloads.ts';
import {
  CONTAINER_SCRIPT,
  DNS_FUNCTIONS,
  HOST_PATH_FUNCTIONS,
  KEEP_FUNCTIONS,
  MOUNT_FUNCTIONS,
  ROUTE_FUNCTIONS,
  STORE_FUNCTIONS,
} from './shell/scripts.ts';

/** The longest value that is passed in an environment file. Podman misreads longer lines. */
const LINE_BYTES_MAX = 60_000;
/** Time for Podman's own work when it stops a container. */
const STOP_OVERHEAD_MS = 20 * SECOND;

/**
 * Returns one container's script and the files that it reads. The script is this container's settings followed by
 * shell/container.sh.
 */
export function containerFiles(context: ServiceContext, planned: PlannedContainer): readonly BundledFile[] {
  const { service, group, folder, hasMemoryController } = context;
  const { name, hostNumber } = planned;
  const { spec, image } = group.containers[name] as ContainerGroup['containers'][string];
  const resolve = resolverOf(service.secrets ?? {});
  const check = healthCheckOf(spec, image, resolve);
  const mounts = mountsOf(service, { name, spec, image }, folder);
  // The longest name comes first, so that a.db-wal goes with a.db and not with a.
  const writableFiles = mounts
    .flatMap(({ writableFile }) => (writableFile === undefined ? [] : [writableFile]))
    .toSorted(([a], [b]) => b.length - a.length);
  const locks = lockFolderOf(service.name, name, spec);
  const environment = environmentOf(service, name, spec);
  const names = nameResolutionOf(context, planned, spec);
  const words = containerArguments(spec, image.digest, { service: service.name, hasMemoryController }, resolve);
  const [, imageName = '', ...command] = words.slice(words.indexOf('--'));
  const common = [
    ...RUN_OPTIONS,
    '--unsetenv=container',
    // Podman adds an account for a numeric user that the image lacks. Under Docker, that user's home is /.
    '--passwd-entry=$USERNAME:*:$UID:$GID:container user:/:/bin/sh',
    // Many programs look for this file to learn that they are in a container.
    `--volume=${join(folder, 'dockerenv')}:/.dockerenv:ro`,
    ...environment.options,
    ...names.options,
    ...mounts.map((mount) => mount.option),
    ...words.slice(0, words.indexOf('--')),
  ];
  const ownWith = (lockOptions: readonly string[], aliases: readonly string[] = []): readonly string[] => [
    '--sdnotify=conmon',
    ...(spec.discardsOutput === true
      ? ['--log-driver=none']
      : ['--log-driver=journald', `--log-opt=tag=${unitOf(service.name)}`]),
    `--pidfile=${join(folder, `${name}.pid`)}`,
    `--label-file=${name}.label`,
    ...lockOptions,
    ...endpointArguments(service.name, name, service.isOffline === true ? { ...spec, ports: [] } : spec),
    ...aliases.map((alias) => `--network-alias=${alias}`),
    '--',
    imageName,
    ...command,
  ];
  // The label leaves these out, so that a container keeps its own files when its networks change.
  const qualifiedNames = qualifiedNamesOf(service.name, name, spec);
  const label = fingerprintOf(spec, resolve, [common, ownWith(locks.labelled), hostNumber]);
  const container = podmanName(service.name, name);
  const runCheck = check && [
    'timeout',
    '-k',
    '1',
    seconds(check.timeoutMs),
    'podman',
    '--log-level=error',
    'exec',
    '--',
    container,
    ...check.command,
  ];
  const script = [
    shellVariables({
      FOLDER: folder,
      NAME: name,
      PODMAN_NAME: container,
      HOST_NUMBER: hostNumber,
      IMAGE: imageName,
      IMAGE_FACTS,
      CONTAINER_FACTS,
      LABEL: label,
      LOG_TAG: unitOf(service.name),
      CHECK_TEXT: check?.command.join(' '),
      HAS_TTY: spec.tty === true,
      WORKDIR: spec.workdir,
      STOP_SECONDS: seconds(spec.stopTimeoutMs ?? service.stopTimeoutMs),
      SERVICE: service.name,
      MOUNTS_FILE: mountsWritableFile(spec),
      SETTINGS: fingerprintOf(spec, resolve, image.digest),
      SUBPATHS,
      UNGATED_DATA,
      ...locks.variables,
    }),
    orderVariables(context, name, spec),
    portZoneVariables(service.name, spec),
    portGuardVariables(service.isOffline === true ? { ...spec, ports: [] } : spec),
    environment.definitions,
    names.definitions,
    shellFunction('start_unit', `exec ${quoted(launchCommand(context, name, spec))}`),
    shellFunction('prepare_mounts', ...mounts.flatMap((mount) => mount.steps), locks.step),
    shellFunction('release_mounts', ...mounts.flatMap((mount) => mount.cleanUp ?? []), locks.cleanUp),
    eachFileFunction(writableFiles.map(quoted)),
    shellFunction('create', `create_like_docker ${quoted(withDockerDefaults(common, spec, image))} "$@"`),
    shellFunction('create_permanent', `create ${quoted(ownWith(locks.options, qualifiedNames))}`),
    shellFunction('with_own_command', `"$@" ${quoted(command)}`),
    shellFunction('run_check', runCheck === undefined ? 'true' : quoted(runCheck)),
    HOST_PATH_FUNCTIONS,
    MOUNT_FUNCTIONS,
    DNS_FUNCTIONS,
    ROUTE_FUNCTIONS,
    KEEP_FUNCTIONS,
    STORE_FUNCTIONS,
    CONTAINER_SCRIPT,
  ].join('');
  const hook = {
    version: '1.0.0',
    hook: { path: '/bin/sh', args: ['sh', join(folder, `${name}.sh`), 'created'], env: [`PATH=${PATH}`] },
    when: { always: true },
    stages: ['prestart'],
  };
  return [
    file(`${name}.sh`, script),
    file(`${name}.conf`, settingsFileOf(spec)),
    file(`${name}.label`, `robonet.settings=${label}\n`),
    file(`${name}.hooks/peers.json`, JSON.stringify(hook)),
    ...(check === undefined ? [] : [file(`${name}.check`, JSON.stringify(check.command))]),
    ...environment.files,
    ...mounts.flatMap((mount) => mount.files ?? []),
  ];
}

/**
 * Passes a container's variables in an environment file, because inherited variables would also affect Podman. Long or
 * multi-line values, which that file cannot hold, become Podman secrets.
 */
function environmentOf(
  service: ServiceWorkload,
  name: string,
  { environment = {} }: ContainerSpec,
): ScriptPart & { readonly files: readonly BundledFile[] } {
  const resolve = resolverOf(service.secrets ?? {});
  const variables = Object.entries(environment).map(([variable, value]) => ({
    variable,
    value: resolve(value),
    id: `robonet-${hash('sha256', `${podmanName(service.name, name)} ${variable}`).slice(0, 32)}`,
  }));
  const { plain = [], stored = [] } = Object.groupBy(variables, ({ value }) =>
    /[\r\n]/.test(value) || Buffer.byteLength(value) >= LINE_BYTES_MAX ? 'stored' : 'plain',
  );
  const ids = stored.map(({ id }) => id).join(' ');
  return {
    options: [
      `--env-file=${name}.env`,
      ...stored.map(({ id, variable }) => `--secret=${id},type=env,target=${variable}`),
    ],
    definitions: shellVariables({ SECRETS: ids }),
    files: [
      file(`${name}.env`, plain.map(({ variable, value }) => `${variable}=${value}\n`).join('')),
      ...stored.map(({ id, value }) => file(id, value)),
    ],
  };
}

/**
 * Returns shell variables that list the units related to this container. The scripts enforce the order, because systemd
 * cannot replace a transient unit that another is ordered after.
 */
function orderVariables({ service, group }: ServiceContext, name: string, spec: ContainerSpec): string {
  const unitsThat = (matches: (other: ContainerSpec) => boolean): readonly string[] =>
    Object.entries(specsOf(group)).flatMap(([key, other]) => (matches(other) ? containerUnit(service.name, key) : []));
  const owners = namespaceOwnersOf(spec).map((owner) => containerUnit(service.name, owner));
  const sharers = unitsThat((other) => namespaceOwnersOf(other).includes(name));
  const dependants = unitsThat(({ dependsOn = {} }) => Object.hasOwn(dependsOn, name));
  return shellVariables({
    NAMESPACE_OWNERS: owners.join(' '),
    NAMESPACE_SHARERS: sharers.join(' '),
    DEPENDANTS: dependants.join(' '),
  });
}

function launchCommand(context: ServiceContext, name: string, spec: ContainerSpec): readonly string[] {
  const { service, group, folder, systemdVersion } = context;
  const script = ['/bin/sh', join(folder, `${name}.sh`)];
  // A container may have to wait for all others to stop.
  const stopMs = Object.values(specsOf(group)).reduce(
    (sum, each) => sum + (each.stopTimeoutMs ?? service.stopTimeoutMs) + STOP_OVERHEAD_MS,
    0,
  );
  const properties = [
    'Type=notify',
    'NotifyAccess=all',
    'KillMode=mixed',
    'Delegate=yes',
    'CPUAccounting=yes',
    'IOAccounting=yes',
    'TimeoutStartSec=10min',
    'OOMPolicy=continue',
    ...bindTo(unitOf(service.name)),
    ...bindTo(service.volumes?.fence),
    `Restart=${spec.restart ?? 'always'}`,
    `RestartSec=${String(service.restartMs)}ms`,
    ...(spec.restartsMax === undefined
      ? ['StartLimitIntervalSec=0']
      : ['StartLimitIntervalSec=1y', `StartLimitBurst=${String(spec.restartsMax + 1)}`]),
    `ExecStop=${script.join(' ')} stop`,
    `ExecStopPost=${script.join(' ')} exited`,
    `TimeoutStopSec=${String(stopMs)}ms`,
    `LogExtraFields=ROBONET_VERSION=${service.version}`,
    ...LOG_LIMIT_PROPERTIES,
  ];
  const description = `roboNet container ${name} of service ${service.name}`;
  return systemdRun(
    {
      name: containerUnit(service.name, name),
      description,
      mode: 'supervised',
      properties,
      command: [...script, 'run'],
    },
    systemdVersion,
  );
}
