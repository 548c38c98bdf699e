/** The scripts and files from which systemd runs a service's containers. Pure. */
import { join } from 'node:path';
import { DOCKER_SETTINGS, quoted } from './container-arguments.ts';
import { bundlePath, file } from './container-mounts.ts';
import { createNetwork, removeNetwork } from './container-network.ts';
import { peerFiles } from './container-peers.ts';
import type { ServiceContext } from './container-plan.ts';
import { containerFiles, seconds } from './container-script.ts';
import { containerUnit } from './container-units.ts';
import type { BundledFile } from './containers.ts';
import { CONTAINER_DATA } from './systemd-driver.ts';

/** Paths are relative to the service's folder. */
export function serviceFiles(context: ServiceContext): readonly BundledFile[] {
  const { service, group, plan } = context;
  return [
    file('start', startScript(context)),
    file('containers.conf', DOCKER_SETTINGS),
    file('dockerenv', '', 0o755),
    ...peerFiles(service.peers ?? []),
    ...Object.entries(group.bundles).flatMap(([digest, files]) =>
      files.map((each) => ({ ...each, path: join(bundlePath(digest), each.path) })),
    ),
    ...plan.containers.flatMap((container) => containerFiles(context, container)),
  ];
}

/** Shell commands that remove everything of a service but its volumes. */
export const removeService = (service: string): string =>
  `${removeNetwork(service)}\nrm -rf ${CONTAINER_DATA}/.files/${service}`;

/**
 * `up CONTAINER…` starts those containers in order. It writes what it waits for to `waiting`, and why it gave up to
 * `failure`. `down` removes all containers, except at a shutdown: they keep their own files through a reboot.
 */
function startScript({ service: { name: service, isOffline }, group, plan, folder }: ServiceContext): string {
  const awaitSteps = (name: string): readonly string[] =>
    Object.entries(group.containers[name]?.spec.dependsOn ?? {}).flatMap(([other, condition]) => {
      if (condition === 'started') return [];
      if (condition === 'completed') return [`await_completed ${other}`];
      const { check } = plan.containers.find((each) => each.name === other) ?? {};
      if (check === undefined)
        throw new Error(`container ${name} waits for ${other} to be healthy, but ${other} has no health check`);
      return [`await_healthy ${other} ${seconds(check.startPeriodMs + (check.retries + 1) * check.intervalMs)}`];
    });
  const names = plan.containers.map(({ name }) => name);
  const unit = `"${containerUnit(service, '$1')}"`;
  return `cd ${quoted([folder])} || exit
if [ "$1" = peers ]; then
  for name in ${quoted(names)}; do sh "./$name.sh" peers || exit; done
  exit 0
fi
exec >/dev/null 2>&1
if [ "$1" = down ]; then
  if [ "$(systemctl is-system-running)" != stopping ]; then
    for name in ${quoted(names)}; do sh "./$name.sh" forget; done
    ${removeService(service)}
  fi
  : >removed
  exit 0
fi
fail() { printf %s "$1" >failure; exit 0; }
give_up() { systemctl stop ${unit}; fail "container $1 $2"; }
now() { cut -d. -f1 /proc/uptime; }
is_over() { [ -e "$1.exit" ] && systemctl show --value -p SubState,Job ${unit} | tr -d '\\n' | grep -qx 'dead\\|failed'; }
await_healthy() {
  echo "waiting for container $1 to become healthy" >waiting; end=$(($(now) + $2))
  until sh "./$1.sh" check; do
    if is_over "$1" || [ "$(now)" -gt "$end" ]; then give_up "$1" 'did not become healthy'; fi
    sleep 1
  done
}
await_completed() {
  echo "waiting for container $1 to complete" >waiting
  until is_over "$1"; do sleep 0.5; done
  [ "$(cat "$1.exit")" = 'exited 0' ] || give_up "$1" 'did not complete successfully'
}
launch() {
  echo "container $1 is starting" >waiting
  sh "./$1.sh" launch 2>>"$1.error" ||
    give_up "$1" "cannot start: $(grep -v '^$\\|level=warning\\|^Job for\\|^See ' "$1.error" | tail -n 1)"
}
prepare() {
error=$(install -d -m 700 ${CONTAINER_DATA} 2>&1) || fail "$error"
podman --version >version
${createNetwork(service, isOffline)}
}
[ -s gateway ] || prepare
shift
for name; do
  case $name in
  ${names.map((name) => `'${name}') ${awaitSteps(name).join('; ')};;`).join('\n  ')}
  esac
  launch "$name"
done
rm waiting
`;
}
