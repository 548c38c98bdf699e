import type { ServiceSpec } from './spec.ts';

/**
 * Matches the host paths that belong to the operating system. A service that mounts them monitors or controls the
 * machine, and keeps no data there.
 */
const OF_THE_SYSTEM =
  /^\/(?:$|(?:dev|proc|sys|run|tmp|boot|lib|usr|var\/(?:run|log|lib\/(?:robonet|docker|containers)))(?:\/|$)|(?:etc|var|var\/lib|etc\/(?:localtime|timezone|machine-id|os-release))$)/;

/** The host paths in which a service may keep data. */
export function dataPathsOf({ containers = {}, grant }: ServiceSpec): string[] {
  const mounts = Object.values(containers).flatMap((container) => container.mounts ?? []);
  const paths = [...mounts.flatMap((mount) => (mount.type === 'host' ? [mount.source] : [])), ...(grant?.write ?? [])];
  return [...new Set(paths)].filter((path) => !OF_THE_SYSTEM.test(path)).sort();
}

/** The host paths with data that the service may change. */
export function writtenPathsOf(spec: ServiceSpec): readonly string[] {
  const mounts = Object.values(spec.containers ?? {}).flatMap((container) => container.mounts ?? []);
  const written = mounts.flatMap((mount) => (mount.type === 'host' && mount.readOnly !== true ? [mount.source] : []));
  return dataPathsOf(spec).filter((path) => written.includes(path) || spec.grant?.write?.includes(path) === true);
}

/** Returns a warning for each host path, for the plan of a restore that covers only volumes. */
export function hostPathWarnings(spec: ServiceSpec): string[] {
  return dataPathsOf(spec).map((path) => `${path} is a folder of the node, and stays as it is.`);
}

/** The result of `services.fill-host-path`, as a restore reports it. */
export function describeFill(path: string, node: string, isFilled: boolean): string {
  if (isFilled) return `restored ${path} on ${node}`;
  return `${path} holds files and was NOT restored; \`robonet backup get\` copies them from the backup`;
}
