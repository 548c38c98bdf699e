/** Which of a service's host paths hold its data. Pure. */
import type { ServiceSpec } from './spec.ts';

/** Host paths that hold no data, whoever writes to them. */
const RUNTIME = [
  /^\/(?:dev|proc|sys)(?:\/|$)/,
  /[._]sock(?:et)?$/,
  /^\/tmp\/\.X11-unix(?:\/|$)/,
  /^(?:\/var)?\/run\/(?:dbus|udev|systemd|user|lock|log|netns|avahi-daemon|pulse|docker|containerd|podman)(?:\/|$)(?!.*gvfs)/,
  /^(?:\/usr)?\/(?:s?bin|lib\/modules|lib\/firmware|share\/zoneinfo)(?:\/|$)/,
  /^\/etc\/(?:localtime|timezone|machine-id|os-release)$/,
];
/** Where disks are mounted, and Docker's volumes are kept, inside the system's folders. */
const DATA_IN_SYSTEM = /^(?:(?:\/var)?\/run\/(?:media|mnt|mount)(?:\/|$)|\/var\/lib\/docker\/volumes\/)/;
/** Folders that a service shares with the operating system. A restore must not fill them. */
const SYSTEM = [
  /^\/(?:|etc|lib|tmp|usr|var|var\/lib|var\/log)$/,
  /^\/(?:boot|run|var\/run|var\/log\/journal|var\/lib\/(?:robonet|docker|containers))(?:\/|$)/,
];
/** A service that only reads below these folders looks at the system, and needs nothing there for a restore. */
const BELOW_SYSTEM = /^\/(?:lib|tmp|usr|var\/log)\//;

type Kind = 'data' | 'runtime' | 'system';

function kindOf(typed: string, isWritten: boolean): Kind {
  const path = typed.replace(/(?<=.)\/+$/, '');
  if (RUNTIME.some((pattern) => pattern.test(path))) return 'runtime';
  if (DATA_IN_SYSTEM.test(path)) return 'data';
  const isOfSystem = SYSTEM.some((pattern) => pattern.test(path)) || (!isWritten && BELOW_SYSTEM.test(path));
  return isOfSystem ? 'system' : 'data';
}

function hostPathsOf({ containers = {}, grant }: ServiceSpec): { path: string; isWritten: boolean; kind: Kind }[] {
  const mounts = Object.values(containers)
    .flatMap((container) => container.mounts ?? [])
    .filter((mount) => mount.type === 'host');
  const written = [
    ...mounts.flatMap(({ source, readOnly }) => (readOnly === true ? [] : source)),
    ...(grant?.write ?? []),
  ];
  return [...new Set([...mounts.map(({ source }) => source), ...written])].sort().map((path) => {
    const isWritten = written.includes(path);
    return { path, isWritten, kind: kindOf(path, isWritten) };
  });
}

/** The host paths in which a service may keep data. */
export function dataPathsOf(spec: ServiceSpec): string[] {
  return hostPathsOf(spec).flatMap(({ path, kind }) => (kind === 'data' ? path : []));
}

/** The host paths with data that the service may change. */
export function writtenPathsOf(spec: ServiceSpec): readonly string[] {
  return hostPathsOf(spec).flatMap(({ path, kind, isWritten }) => (kind === 'data' && isWritten ? path : []));
}

/** The writable host paths that `writtenPathsOf` leaves out. A `system` one may hold data; a `runtime` one does not. */
export function otherWrittenPathsOf(spec: ServiceSpec): { path: string; kind: Exclude<Kind, 'data'> }[] {
  return hostPathsOf(spec).flatMap(({ path, kind, isWritten }) => (kind !== 'data' && isWritten ? { path, kind } : []));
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
