/** The script that creates, starts, stops and checks one container, and the files that it reads. Pure. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { SECOND } from '#core/time/time.ts';
import { PATH } from '../sandbox/sandbox.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import {
  containerArguments,
  endpointArguments,
  healthCheckOf,
  podmanName,
  quoted,
  resolverOf,
  RUN_OPTIONS,
} from './container-arguments.ts';
import { fingerprintOf } from './container-fingerprint.ts';
import { file, MOUNT_FUNCTIONS, mountsOf } from './container-mounts.ts';
import { nameResolutionOf } from './container-names.ts';
import {
  networkOwnerOf,
  type PlannedContainer,
  type ScriptPart,
  type ServiceContext,
  specsOf,
} from './container-plan.ts';
import type { ContainerSpec } from './container-spec.ts';
import { portZoneFunctions } from './container-udp.ts';
import { bindTo, containerUnit } from './container-units.ts';
import type { BundledFile, ContainerGroup } from './containers.ts';
import { unitOf } from './systemd-driver.ts';
import type { ServiceWorkload } from './workloads.ts';

/** Podman reads longer lines of an environment file wrongly. */
const LINE_BYTES_MAX = 60_000;
/** Time for Podman's own work when it stops a container. */
const STOP_OVERHEAD_MS = 20 * SECOND;

/**
 * `create_like_docker` applies containers.conf on top of the node's settings, or before Podman 4.6 in their place.
 * `prepare_root [FOLDER]` gives / Docker's mode, and creates a missing working folder. It follows no link of the image.
 * `without_term IMAGE` prints the option that keeps Podman 4 from setting TERM, unless the image sets it.
 * `is_stopped` is false for a container that Podman has lost track of, as after a SIGKILL.
 */
const FUNCTIONS = `create_like_docker() {
  if grep -q ' 4\\.[0-5]\\.' version; then setting=CONTAINERS_CONF; else setting=CONTAINERS_CONF_OVERRIDE; fi
  env "$setting=$PWD/containers.conf" podman --log-level=error create "$@"
}
prepare_root() {
  root=$(realpath "$(podman --log-level=error mount "$container")")
  chmod u+w "$root"
  if [ "$(realpath -m "$root$1")" = "$root$1" ]; then mkdir -p "$root$1"; fi
  podman --log-level=error unmount "$container" >/dev/null
}
without_term() {
  grep -q ' 4\\.' version || return 0
  podman image inspect --format='{{json .Config.Env}}' "$1" | grep -q '"TERM=' || echo --unsetenv=TERM
}
inspect() { podman container inspect --format="$1" "$container" 2>/dev/null; }
is_stopped() { [ "$(inspect '{{.State.Status}}')" = exited ]; }
remove() { podman rm --force --ignore --depend --time=0 "$container"; }`;

export const seconds = (ms: number): string => String(Math.ceil(ms / SECOND));

/** A stopped container starts again with its own files, if its label shows that it has the same settings. */
export function containerFiles(context: ServiceContext, planned: PlannedContainer): readonly BundledFile[] {
  const { service, group, folder, hasMemoryController } = context;
  const { name, hostNumber } = planned;
  const { spec, image } = group.containers[name] as ContainerGroup['containers'][string];
  const resolve = resolverOf(service.secrets ?? {});
  const check = healthCheckOf(spec, image, resolve);
  const mounts = mountsOf(service, { name, spec, image }, folder);
  const environment = environmentOf(service, name, spec);
  const names = nameResolutionOf(context, planned, spec);
  const order = orderOf(context, name, spec);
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
  const own = [
    '--sdnotify=conmon',
    '--log-driver=journald',
    `--log-opt=tag=${unitOf(service.name)}`,
    `--pidfile=${join(folder, `${name}.pid`)}`,
    `--label-file=${name}.label`,
    ...endpointArguments(service.name, name, service.isOffline === true ? { ...spec, ports: [] } : spec),
    '--',
    imageName,
    ...command,
  ];
  const label = fingerprintOf(spec, resolve, [common, own, hostNumber]);
  const address =
    '--network="$(cat network)" --ip="$subnet.$number" --mac-address="$(printf 02:42:00:00:00:%02x "$number")"';
  const hooks = join(folder, `${name}.hooks`);
  const start = `exec podman --log-level=error ${quoted([`--hooks-dir=${hooks}`])} start`;
  const script = `set -e; cd ${quoted([folder])}
container=${podmanName(service.name, name)}
number=${String(hostNumber ?? '')}
gateway=$(cat gateway 2>/dev/null) || true
subnet=\${gateway%.*}
${FUNCTIONS}
${MOUNT_FUNCTIONS}
${environment.functions}
${names.functions}
${portZoneFunctions(service.name, spec)}
create() {
  unset_term=${spec.tty === true ? '' : `$(without_term ${imageName})`}
  id=$(create_like_docker --name="$container" $unset_term ${hostNumber === undefined ? '' : address} ${quoted(common)} "$@")
  prepare_root ${quoted([spec.workdir ?? ''])}
}
case $1 in
launch) rm -f ${name}.exit ${name}.restarts; exec ${quoted(launchCommand(context, name, spec))};;
run)
  exec >/dev/null 2>${name}.error
  ${[...order.beforeStart, ...mounts.flatMap((mount) => mount.steps)].join('\n  ')}
  forget_secrets; store_secrets
  : >${name}.hosts; touch ${name}.resolv
  found=$(inspect '{{.ID}} {{.State.Status}} {{index .Config.Labels "robonet.settings"}}') || true
  rm -f ${name}.pid
  case \${found#* } in
  'exited ${label}' | 'created ${label}') id=\${found%% *};;
  *) [ -z "$found" ] || remove; create ${quoted(own)};;
  esac
  create_hosts; join_peers
  ${start} "$container";;
once)
  container=$2; number=$3; user=$4; term=$5; shift 5
  [ $# != 0 ] || set -- ${quoted(command)}
  store_secrets >/dev/null 2>&1 || true
  create --rm --interactive --log-driver=none --sdnotify=ignore --tty=false \${term:+--tty "--env=TERM=$term"} \\
    \${user:+"--user=$user"} -- ${imageName} "$@"
  join_peers
  ${start} --attach --interactive --detach-keys= "$container";;
created)
  pid=$(sed -n 's/.*"pid": *\\([0-9]*\\).*/\\1/p')
  { on_created "$pid"; if is_own "$pid"; then add_zone; fi; } >/dev/null 2>&1 || true;;
peers) renew_peers;;
stop)
  ${order.beforeStop.join('\n  ')}
  exec podman stop --ignore --time=${seconds(spec.stopTimeoutMs ?? service.stopTimeoutMs)} "$container" >/dev/null;;
exited)
  set +e; exec >/dev/null
  echo "$EXIT_CODE $EXIT_STATUS" >${name}.exit
  ${mounts.flatMap((mount) => mount.cleanUp ?? []).join('; ')}
  forget_secrets; remove_zone
  [ -e ${name}.pid ] || { remove; exit 0; }
  is_stopped || { podman stop --time=0 "$container"; podman container cleanup "$container"; is_stopped; } || remove;;
forget) forget_secrets;;
remove) forget_secrets; remove;;
check) ${check === undefined ? 'true' : `exec timeout -k 1 ${seconds(check.timeoutMs)} podman exec -- "$container" ${quoted(check.command)}`};;
esac
`;
  const hook = {
    version: '1.0.0',
    hook: { path: '/bin/sh', args: ['sh', join(folder, `${name}.sh`), 'created'], env: [`PATH=${PATH}`] },
    when: { always: true },
    stages: ['prestart'],
  };
  return [
    file(`${name}.sh`, script),
    file(`${name}.label`, `robonet.settings=${label}\n`),
    file(`${name}.hooks/peers.json`, JSON.stringify(hook)),
    ...environment.files,
    ...mounts.flatMap((mount) => mount.files ?? []),
  ];
}

/** An inherited variable would also be Podman's, and an environment file has no line breaks. */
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
    functions: `store_secrets() { for secret in ${ids}; do podman secret create $secret $secret; done; }
forget_secrets() { for secret in ${ids}; do podman secret rm $secret >/dev/null 2>&1 || true; done; }`,
    files: [
      file(`${name}.env`, plain.map(({ variable, value }) => `${variable}=${value}\n`).join('')),
      ...stored.map(({ id, value }) => file(id, value)),
    ],
  };
}

/** The scripts keep the order, because systemd cannot replace a transient unit that another is ordered after. */
function orderOf(
  { service, group }: ServiceContext,
  name: string,
  spec: ContainerSpec,
): Readonly<Record<'beforeStart' | 'beforeStop', readonly string[]>> {
  const unitsThat = (matches: (other: ContainerSpec) => boolean): readonly string[] =>
    Object.entries(specsOf(group)).flatMap(([key, other]) => (matches(other) ? containerUnit(service.name, key) : []));
  const owner = networkOwnerOf(spec);
  const sharers = unitsThat((other) => networkOwnerOf(other) === name);
  const dependants = unitsThat(({ dependsOn = {} }) => Object.hasOwn(dependsOn, name));
  return {
    beforeStart: [
      // Podman would start the owner of the network inside this unit.
      ...(owner === undefined
        ? []
        : [`until systemctl -q is-active ${containerUnit(service.name, owner)}; do sleep 0.5; done`]),
      // They would stay in the network namespace of its last run.
      ...sharers.map((unit) => `systemctl --no-block try-restart ${unit} 2>/dev/null || true`),
    ],
    beforeStop: dependants.map(
      (unit) => `while [ "$(systemctl is-active ${unit})" = deactivating ]; do sleep 0.2; done`,
    ),
  };
}

function launchCommand(context: ServiceContext, name: string, spec: ContainerSpec): readonly string[] {
  const { service, group, folder, systemdVersion } = context;
  const script = ['/bin/sh', join(folder, `${name}.sh`)];
  // It may have to wait for all others to stop.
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
