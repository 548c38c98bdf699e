/** The scripts and files from which systemd runs a service's containers. Pure. */
import { join } from 'node:path';
import { seconds, shellFunction, shellVariables } from './container-arguments.ts';
import { firewallFiles } from './container-firewall.ts';
import { bundlePath, file } from './container-mounts.ts';
import { networkScript } from './container-network.ts';
import { peerFiles, routesOf } from './container-peers.ts';
import { type Plan, type PlannedContainer, type ServiceContext, specsOf, usesIpv6 } from './container-plan.ts';
import { neededBy } from './container-spec.ts';
import { containerFiles } from './container-script.ts';
import type { BundledFile, ServiceNetwork } from './containers.ts';
import { SERVICE_SCRIPT } from './shell/scripts.ts';

/** Returns all scripts and files of a service, with paths relative to the service's folder. */
export function serviceFiles(context: ServiceContext, records?: string): readonly BundledFile[] {
  const { service, group, plan } = context;
  return [
    file('start', startScript(context)),
    file('dockerenv', '', 0o755),
    ...networkFiles(service.name, plan, service.network ?? { peers: [] }, records),
    ...Object.entries(group.bundles).flatMap(bundleFiles),
    ...plan.containers.flatMap((container) => containerFiles(context, container)),
  ];
}

/**
 * Returns the files that say what the containers may reach, which are renewed while they run. `records` is the present
 * text of `peers.former` and `peers.records`.
 */
export function networkFiles(
  service: string,
  plan: Plan,
  network: ServiceNetwork,
  records?: string,
): readonly BundledFile[] {
  const routes = routesOf(network.peers, records);
  return [
    ...peerFiles(routes, plan.containers, network.internal, records),
    ...firewallFiles(service, plan, network, routes),
  ];
}

/** Returns the files of a container that the plan lacks. It leaves out the bundles that the service's own have. */
export function guestFiles(context: ServiceContext, guest: PlannedContainer): readonly BundledFile[] {
  const { [guest.name]: _guest, ...others } = specsOf(context.group);
  const mounts = Object.values(others).flatMap((spec) => spec.mounts ?? []);
  const isInstalled = (digest: string): boolean =>
    mounts.some((mount) => (mount.type === 'files' ? mount.source : mount.type === 'volume' && mount.files) === digest);
  const bundles = Object.entries(context.group.bundles).filter(([digest]) => !isInstalled(digest));
  return [...bundles.flatMap(bundleFiles), ...containerFiles(context, guest)];
}

const bundleFiles = ([digest, files]: readonly [string, readonly BundledFile[]]): BundledFile[] =>
  files.map((each) => ({ ...each, path: join(bundlePath(digest), each.path) }));

function startScript({ service: { name: service, isOffline }, group, plan, folder }: ServiceContext): string {
  const awaitSteps = (name: string): readonly string[] =>
    Object.entries(group.containers[name]?.spec.dependsOn ?? {}).flatMap(([other, condition]) => {
      if (condition === 'started' || plan.unstarted?.includes(other) === true) return [];
      if (condition === 'completed') return [`await_completed ${other}`];
      const { check } = plan.containers.find((each) => each.name === other) ?? {};
      if (check === undefined)
        throw new Error(`container ${name} waits for ${other} to be healthy, but ${other} has no health check`);
      return [`await_healthy ${other} ${seconds(check.startPeriodMs + (check.retries + 1) * check.intervalMs)}`];
    });
  const names = plan.containers.map(({ name }) => name);
  const cases = names.map((name) => `'${name}') ${awaitSteps(name).join('; ')};;`);
  const dependencies = Object.entries(specsOf(group)).map(
    ([name, spec]) => `'${name}') echo ${neededBy(spec).join(' ')};;`,
  );
  const definitions =
    shellVariables({
      FOLDER: folder,
      CONTAINERS: names.join(' '),
      IS_OFFLINE: isOffline,
      HAS_IPV6: usesIpv6(plan.containers),
    }) +
    shellFunction('await_dependencies', 'case $1 in', ...cases, 'esac') +
    shellFunction('dependencies_of', 'case $1 in', ...dependencies, 'esac');
  return networkScript(service, definitions + SERVICE_SCRIPT);
}
