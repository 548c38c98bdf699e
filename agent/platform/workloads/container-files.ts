/** The scripts and files from which systemd runs a service's containers. Pure. They may hold secrets, so only root can read their folder. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { SECOND } from '#core/time/time.ts';
import { type BundledFile, type ContainerGroup, type HealthCheck } from './containers.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import type { ServiceWorkload } from './workloads.ts';
import {
  containerArguments,
  healthCheckOf,
  podmanName,
  quoted,
  resolverOf,
  RUN_OPTIONS,
} from './container-arguments.ts';
import { type PublishedPort, publishedPorts, startOrder } from './container-spec.ts';
import { bundlePath, file, MOUNT_FUNCTIONS, mountsOf } from './container-mounts.ts';
import { networkScript } from './container-network.ts';
import type { PortRange } from './listening.ts';
import { CONTAINER_DATA, unitOf } from './systemd-driver.ts';

/** Podman reads longer lines of an environment file wrongly. */
const LINE_BYTES_MAX = 60_000;

export const containerUnit = (service: string, container: string): string =>
  `robonet-container-${service}.${container}.service`;

export const bindTo = (unit: string | undefined): readonly string[] =>
  unit === undefined ? [] : [`BindsTo=${unit}`, `After=${unit}`];

/** Takes the output of `systemctl show`. An ended unit stays loaded while another is ordered after it. */
export function hasEnded({ LoadState, SubState, Job = '' }: Readonly<Partial<Record<string, string>>>): boolean {
  return LoadState !== 'loaded' || ((SubState === 'dead' || SubState === 'failed') && Job === '');
}

/** The last line that is neither a warning of Podman nor systemd's advice. */
export const launchErrorOf = (output: string): string =>
  output.split('\n').findLast((line) => !/^$|level=warning|^Job for|^See /.test(line)) ?? '';

/** What a later agent needs to know of a running service. */
export interface Plan {
  readonly containers: readonly {
    readonly name: string;
    readonly isPermanent: boolean;
    readonly check?: Omit<HealthCheck, 'command'> | undefined;
    readonly published?: readonly PortRange[];
  }[];
  readonly ports: readonly string[];
}

interface Host {
  /** The service's folder under /run. */
  readonly folder: string;
  readonly hasMemoryController: boolean;
  readonly systemdVersion?: number;
}

export const hostPortsOf = ({ containers }: ContainerGroup): readonly PublishedPort[] =>
  publishedPorts(Object.fromEntries(Object.entries(containers).map(([name, { spec }]) => [name, spec])));
export const portLabel = ({ port, protocol }: PublishedPort): string => `${String(port)}/${protocol}`;

/** Paths are relative to the service's folder. */
export function serviceFiles(service: ServiceWorkload, group: ContainerGroup, host: Host): readonly BundledFile[] {
  const resolve = resolverOf(service.secrets ?? {});
  const specs = Object.fromEntries(Object.entries(group.containers).map(([name, { spec }]) => [name, spec]));
  const ordered = startOrder(specs).map((name) => {
    const { spec, image } = group.containers[name] as Container;
    return { name, spec, image, check: healthCheckOf(spec, image, resolve) };
  });
  const plan: Plan = {
    containers: ordered.map(({ name, spec, check }) => ({
      name,
      isPermanent: (spec.restart ?? 'always') === 'always' && spec.restartsMax === undefined,
      check: check && { ...check, command: undefined },
      published: (spec.network === undefined ? (spec.ports ?? []) : []).map(
        ({ container, count = 1, protocol = 'tcp' }) => ({
          first: container,
          count,
          protocol,
        }),
      ),
    })),
    ports: hostPortsOf(group).map(portLabel),
  };
  return [
    file('plan.json', JSON.stringify(plan)),
    file('start', startScript(service.name, ordered, host)),
    ...Object.entries(group.bundles).flatMap(([digest, files]) =>
      files.map((each) => ({ ...each, path: join(bundlePath(digest), each.path) })),
    ),
    ...ordered.flatMap((container) => containerFiles(service, container, host)),
  ];
}

type Container = ContainerGroup['containers'][string];
type Named = Container & { readonly name: string; readonly check: HealthCheck | undefined };

const seconds = (ms: number): string => String(Math.ceil(ms / SECOND));

/** Starts the containers in order. It writes what it waits for to `waiting`, and why it gave up to `failure`. */
function startScript(service: string, ordered: readonly Named[], { folder }: Host): string {
  const network = networkScript(service);
  const steps = ordered.flatMap(({ name, spec }) => [
    ...Object.entries(spec.dependsOn ?? {}).flatMap(([other, condition]) => {
      if (condition === 'started') return [];
      if (condition === 'completed') return [`await_completed ${other}`];
      const { check } = ordered.find((each) => each.name === other) ?? {};
      if (check === undefined)
        throw new Error(`container ${name} waits for ${other} to be healthy, but ${other} has no health check`);
      return [`await_healthy ${other} ${seconds(check.startPeriodMs + (check.retries + 1) * check.intervalMs)}`];
    }),
    `echo 'container ${name} is starting' >waiting`,
    `sh ./${name}.sh launch 2>>${name}.error || fail "container ${name} cannot start: $(grep -v 'level=warning\\|^Job for\\|^See ' ${name}.error | tail -n 1)"`,
  ]);
  return `cd ${quoted([folder])} || exit
exec >/dev/null 2>&1
if [ "$1" = down ]; then ${network.down}; rm -rf ${CONTAINER_DATA}/.files/${service}; exit 0; fi
fail() { printf %s "$1" >failure; exit 0; }
now() { cut -d. -f1 /proc/uptime; }
is_over() { [ -e "$1.exit" ] && systemctl show --value -p SubState,Job "robonet-container-${service}.$1.service" | tr -d '\\n' | grep -qx 'dead\\|failed'; }
await_healthy() {
  echo "waiting for container $1 to become healthy" >waiting; end=$(($(now) + $2))
  until sh "./$1.sh" check; do
    if is_over "$1" || [ "$(now)" -gt "$end" ]; then fail "container $1 did not become healthy"; fi
    sleep 1
  done
}
await_completed() {
  echo "waiting for container $1 to complete" >waiting
  until is_over "$1"; do sleep 0.5; done
  [ "$(cat "$1.exit")" = 'exited 0' ] || fail "container $1 did not complete successfully"
}
error=$(install -d -m 700 ${CONTAINER_DATA} 2>&1) || fail "$error"
${network.up}
${steps.join('\n')}
rm waiting
`;
}

function containerFiles(
  service: ServiceWorkload,
  { name, spec, image, check }: Named,
  host: Host,
): readonly BundledFile[] {
  const { folder, hasMemoryController } = host;
  const resolve = resolverOf(service.secrets ?? {});
  const container = podmanName(service.name, name);
  const mounts = mountsOf(service, { name, spec, image }, folder);
  // An inherited variable would also be Podman's, and an environment file has no line breaks.
  const variables = Object.entries(spec.environment ?? {}).map(([variable, value]) => ({
    variable,
    value: resolve(value),
  }));
  const isPlain = ({ value }: { value: string }): boolean =>
    !/[\r\n]/.test(value) && Buffer.byteLength(value) < LINE_BYTES_MAX;
  const stored = variables
    .filter((each) => !isPlain(each))
    .map((each) => ({ ...each, id: `robonet-${hash('sha256', `${container} ${each.variable}`).slice(0, 32)}` }));
  const options = [
    ...[
      '--detach',
      ...RUN_OPTIONS,
      '--sdnotify=conmon',
      `--name=${container}`,
      '--log-driver=journald',
      `--log-opt=tag=${unitOf(service.name)}`,
    ],
    `--env-file=${name}.env`,
    `--pidfile=${join(folder, `${name}.pid`)}`,
    ...stored.map(({ id, variable }) => `--secret=${id},type=env,target=${variable}`),
    ...mounts.map((mount) => mount.option),
    ...containerArguments(
      spec,
      image.digest,
      { service: service.name, name, hosts: service.hosts ?? [], hasMemoryController },
      resolve,
    ),
  ];
  // Podman 4 does not know `host-gateway`.
  const withGateway = (word: string): string =>
    /^--add-host=.*:host-gateway$/.test(word)
      ? `${quoted([word.slice(0, -'host-gateway'.length)])}"$(cat gateway)"`
      : quoted([word]);
  const stopMs = spec.stopTimeoutMs ?? service.stopTimeoutMs;
  const script = ['/bin/sh', join(folder, `${name}.sh`)];
  const launch = systemdRun(
    {
      name: containerUnit(service.name, name),
      description: `roboNet container ${name} of service ${service.name}`,
      mode: 'supervised',
      properties: [
        ...[
          'Type=notify',
          'NotifyAccess=all',
          'KillMode=mixed',
          'Delegate=yes',
          'CPUAccounting=yes',
          'TimeoutStartSec=10min',
          'OOMPolicy=continue',
        ],
        ...bindTo(unitOf(service.name)),
        ...bindTo(service.volumes?.fence),
        // They stop in the reverse order.
        ...Object.keys(spec.dependsOn ?? {}).map((other) => `After=${containerUnit(service.name, other)}`),
        ...[`Restart=${spec.restart ?? 'always'}`, `RestartSec=${String(service.restartMs)}ms`],
        ...(spec.restartsMax === undefined
          ? ['StartLimitIntervalSec=0']
          : ['StartLimitIntervalSec=1y', `StartLimitBurst=${String(spec.restartsMax + 1)}`]),
        ...[
          `ExecStop=${script.join(' ')} stop`,
          `ExecStopPost=${script.join(' ')} exited`,
          `TimeoutStopSec=${String(stopMs + 20 * SECOND)}ms`,
        ],
        `LogExtraFields=ROBONET_VERSION=${service.version}`,
      ],
      command: [...script, 'run'],
    },
    host.systemdVersion,
  );
  const remove = `podman rm --force --ignore --depend`;
  const forget = stored.map(({ id }) => `podman secret rm ${id} >/dev/null 2>&1 || true`);
  const text = `set -e; cd ${quoted([folder])}
${MOUNT_FUNCTIONS}
case $1 in
launch) rm -f ${name}.exit; exec ${quoted(launch)};;
run)
  exec >/dev/null 2>${name}.error
  ${[...mounts.flatMap((mount) => mount.steps), ...forget, ...stored.map(({ id }) => `podman secret create ${id} ${id}`)].join('\n  ')}
  exec podman run ${options.map(withGateway).join(' ')};;
stop) exec ${remove} --time=${seconds(stopMs)} ${container} >/dev/null;;
exited)
  echo "$EXIT_CODE $EXIT_STATUS" >${name}.exit || true
  ${[...forget, `exec ${remove} --time=0 ${container} >/dev/null`].join('\n  ')};;
check) ${check === undefined ? 'true' : `exec timeout -k 1 ${seconds(check.timeoutMs)} podman exec -- ${container} ${quoted(check.command)}`};;
esac
`;
  const lines = variables.filter(isPlain).map(({ variable, value }) => `${variable}=${value}\n`);
  return [
    file(`${name}.sh`, text),
    file(`${name}.env`, lines.join('')),
    ...stored.map(({ id, value }) => file(id, value)),
    ...mounts.flatMap((mount) => mount.files ?? []),
  ];
}
