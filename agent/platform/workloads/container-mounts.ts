/** A container's mounts, as options of `podman run` and the calls of shell/mounts.sh that prepare their sources. Pure. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { deviceOf, mountCallOf } from './container-shares.ts';
import type { ContainerMount } from './container-spec.ts';
import { type BundledFile, CONTAINER_DATA, type ContainerGroup, localImage } from './containers.ts';
import type { ServiceWorkload } from './workloads.ts';
import { bindArgument, quoted, resolverOf, shellFunction } from './container-arguments.ts';

export const file = (path: string, content: Uint8Array | string, mode = 0o600): BundledFile => ({
  path,
  mode,
  content: Buffer.from(content).toString('base64'),
});
/** The folder that holds bind mounts of volumes' subfolders. Nothing may delete it recursively. */
export const SUBPATHS = '/run/robonet-subpaths';

export const bundlePath = (digest: string): string => join('bundles', digest.slice('sha256:'.length));

/** Where a container's mount of type `files` has its copy. It is not in /run, which is small and noexec. */
export const copyPathOf = (service: string, container: string, index: number): string =>
  join(CONTAINER_DATA, '.files', service, `${container}.${String(index)}`);

/** Returns the name of the folder in which a node keeps an image's volume for which the container has no mount. */
export const unmountedVolumeOf = (container: string, target: string): string =>
  `_${container}${target.replace(/[^\w.]/g, '-').slice(0, 60)}-${hash('sha256', target).slice(0, 8)}`;

/** Returns the folders that an image declares as volumes, and that are neither a mount nor inside one. */
export const unmountedAmong = (declared: readonly string[], mounts: readonly ContainerMount[]): readonly string[] =>
  declared.filter((target) => !mounts.some((mount) => `${target}/`.startsWith(`${mount.target}/`)));

/**
 * Host paths that get a placeholder if they are missing. Docker would create a folder there, on which the node's own
 * programs then fail. Debian 13 has no /etc/timezone.
 */
export const STAND_INS: readonly string[] = ['/etc/timezone', '/run/docker.sock', '/var/run/docker.sock'];

/**
 * Matches host paths that roboNet must not create: sockets and the folders of a user's session, which their programs
 * create during a boot.
 */
const CREATED_BY_OWNER = /[._]sock(?:et)?$|\/\.X11-unix\/.|^(?:\/var)?\/run\/user\/./;

/** A folder with an empty marker file for each host path that was not a folder at the last start of a container. */
const HOST_FILES = join(CONTAINER_DATA, '.host-files');

/**
 * Returns the shell command that prepares a mount's host path. It creates no folder in place of a missing socket or
 * file, which would keep the node's own program from creating it.
 */
function hostSourceStep({ source, mustExist = false }: Extract<ContainerMount, { type: 'host' }>): string {
  if (mustExist || CREATED_BY_OWNER.test(source)) return `existing_path ${quoted([source])}`;
  return `host_source ${quoted([source, join(HOST_FILES, hash('sha256', source))])}`;
}

type Named = ContainerGroup['containers'][string] & { readonly name: string };

interface Mounted {
  readonly option: string;
  /** Shell commands that prepare the source. */
  readonly steps: readonly string[];
  /** A shell command to run when the container has exited. */
  readonly cleanUp?: string;
  readonly files?: readonly BundledFile[];
  /** For a writable file of a volume: its path in the container, the volume, and the parts of its path there. */
  readonly writableFile?: readonly [string, ...string[]];
}

/** Returns the function `each_file` of shell/stored-files.sh. Each item is the quoted words for one file. */
export const eachFileFunction = (files: readonly string[]): string =>
  shellFunction('each_file', ...files.map((words) => `"$@" ${words} || return`));

/**
 * Returns the option and the preparation steps of each mount of a container. No source lies inside another, so a
 * container cannot replace one with a link.
 */
export function mountsOf(
  service: ServiceWorkload,
  { name, spec: { mounts = [], user = '' }, image }: Named,
  folder: string,
): readonly Mounted[] {
  const resolve = resolverOf(service.secrets ?? {});
  const giveIfPrivate = (copy: string): string => `give_if_private ${quoted([copy, localImage(image.digest), user])}`;
  const unnamed = unmountedAmong(image.volumes, mounts).map((target): ContainerMount => ({
    type: 'volume',
    source: unmountedVolumeOf(name, target),
    target,
  }));
  return [...mounts, ...unnamed].map((mount, index): Mounted => {
    const bind = (source: string, ...options: readonly string[]): string =>
      `--volume=${source}:${mount.target}:${[mount.type === 'text' || ('readOnly' in mount && mount.readOnly === true) ? 'ro' : 'rw', ...options].join()}`;
    switch (mount.type) {
      case 'volume': {
        const given = new Map(Object.entries(service.volumes?.paths ?? {})).get(mount.source);
        const volume = given ?? join(CONTAINER_DATA, service.name, mount.source);
        const { subpath } = mount;
        const source = subpath === undefined ? volume : join(SUBPATHS, `${service.name}.${name}.${String(index)}`);
        const path = quoted([source]);
        if (mount.isFile === true && subpath !== undefined)
          return {
            option: bind(source, 'nosuid', 'nodev'),
            steps: [`hold_file ${quoted([source, volume, ...subpath.split('/')])}`],
            cleanUp: `release_file ${path}`,
            ...(mount.readOnly !== true && { writableFile: [mount.target, volume, ...subpath.split('/')] }),
          };
        const steps = [
          ...(given === undefined ? [`mkdir -p ${quoted([volume])}`] : []),
          ...(subpath === undefined ? [] : [`hold_folder ${quoted([source, volume, ...subpath.split('/')])}`]),
          ...(mount.readOnly === true ? [] : [`mark_if_new ${path}`]),
          ...(mount.files === undefined ? [] : [`seed_if_empty ${bundlePath(mount.files)} ${path}`]),
          ...(mount.noCopy === true ? [] : [`fill ${quoted([source, localImage(image.digest), mount.target])}`]),
          ...(mount.readOnly === true ? [] : [`give_if_new ${quoted([source, localImage(image.digest), user])}`]),
        ];
        return {
          option: bind(source, 'nosuid', 'nodev'),
          steps,
          ...(subpath !== undefined && { cleanUp: `release_folder ${path}` }),
        };
      }
      case 'host': {
        const path = quoted([mount.source]);
        const propagation = mount.propagation ?? 'rprivate';
        if (mount.mustExist === true || !STAND_INS.includes(mount.source)) {
          const access = mount.readOnly === true ? ['ro=true'] : [];
          const option = `${mount.source}${mount.target}`.includes(':')
            ? bindArgument(mount.source, mount.target, `bind-propagation=${propagation}`, ...access)
            : bind(mount.source, propagation);
          return { option, steps: [hostSourceStep(mount)] };
        }
        const link = `${name}.${String(index)}.host`;
        return { option: bind(join(folder, link), propagation), steps: [`stand_in ${path} ${link}`] };
      }
      case 'share': {
        const source = join(SUBPATHS, `${service.name}.${name}.${String(index)}`);
        // A file keeps a password out of the node's process list.
        const dataFile = `${name}.${String(index)}.options`;
        const { flags, data } = mountCallOf(mount, resolve(mount.options));
        const isFilled = mount.noCopy !== true && mount.readOnly !== true;
        return {
          option: bind(source, 'nosuid', 'nodev'),
          steps: [
            `hold_share ${quoted([source, dataFile, mount.server, deviceOf(mount), mount.fileSystem, String(flags)])}`,
            ...(isFilled ? [`fill_share ${quoted([source, localImage(image.digest), mount.target])}`] : []),
          ],
          cleanUp: `release_folder ${quoted([source])}`,
          files: [file(dataFile, data)],
        };
      }
      case 'tmpfs': {
        const size = mount.sizeBytes === undefined ? '' : `,size=${String(mount.sizeBytes)}`;
        const noExec = mount.noExec === true ? ['noexec'] : [];
        const options = [...noExec, `mode=${(mount.mode ?? 0o1777).toString(8)}${size}`].join();
        const { uid = 0, gid = 0 } = mount;
        if (uid === 0 && gid === 0)
          return { option: `--tmpfs=${mount.target}:rw,nosuid,nodev,notmpcopyup,${options}`, steps: [] };
        // Podman refuses the options uid and gid.
        const source = join(SUBPATHS, `${service.name}.${name}.${String(index)}`);
        return {
          option: bind(source, 'nosuid', 'nodev', ...noExec),
          steps: [`hold_tmpfs ${quoted([source, `${options},uid=${String(uid)},gid=${String(gid)}`])}`],
          cleanUp: `release_folder ${quoted([source])}`,
        };
      }
      case 'files': {
        const copy = copyPathOf(service.name, name, index);
        const step = mount.readOnly === true ? 'copy_bundle' : 'keep_copy';
        return {
          option: bind(copy, 'nosuid', 'nodev'),
          steps: [`${step} ${bundlePath(mount.source)} ${copy}`, giveIfPrivate(copy)],
        };
      }
      case 'text': {
        const path = `${name}.${String(index)}.text`;
        const { uid = 0, gid = 0 } = mount;
        return {
          option: bind(join(folder, path), 'nosuid', 'nodev'),
          steps: [
            uid + gid === 0
              ? giveIfPrivate(join(folder, path))
              : `chown ${String(uid)}:${String(gid)} ${quoted([join(folder, path)])}`,
          ],
          files: [file(path, Buffer.from(resolve(mount.content), mount.encoding), mount.mode ?? 0o444)],
        };
      }
    }
  });
}
