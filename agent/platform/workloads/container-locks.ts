/** Gives each container a folder for balena's update locks, which the feature `holds` reads. Pure. */
import { join } from 'node:path';
import { quoted } from './container-arguments.ts';
import type { ContainerSpec } from './container-spec.ts';

/** The folder that holds a lock folder named SERVICE.CONTAINER for each running container. */
export const CONTAINER_LOCKS = '/run/robonet-locks';
/** The folder in which the /tmp of each running container is mounted as SERVICE.CONTAINER, if it has links there. */
export const CONTAINER_TMP = '/run/robonet-tmp';
/** The two paths at which balena mounts its lock folder. The second is from its early releases. */
export const BALENA_FOLDERS: readonly string[] = ['/tmp/balena', '/tmp/resin'];
/** Where a container sees its lock folder, and the target of the links. */
export const MOUNT_POINT = '/.robonet-locks';
const PATH_VARIABLE = 'BALENA_APP_LOCK_PATH';
/** The mount options of a lock folder. They limit its size, so that a container cannot fill /run. */
const TMPFS_OPTIONS = 'noexec,mode=1777,size=64k,nr_inodes=64';

interface LockFolder {
  /** The options to add to `podman create`. */
  readonly options: readonly string[];
  /**
   * What stands for `options` in the container's label. A container with another label is created again and loses its
   * own files, which the path in `BALENA_APP_LOCK_PATH` is not worth.
   */
  readonly labelled: readonly string[];
  /** The variables that shell/container.sh reads. */
  readonly variables: { readonly LOCK_FOLDER: string; readonly LOCK_LINKS: string; readonly TMP_MOUNT: string };
  /** The shell commands that create the empty folder before each start, and remove it after each exit. */
  readonly step: string;
  readonly cleanUp: string;
}

/**
 * Returns the settings that give a container its folder for update locks. balena's paths are links where possible,
 * because a mount point would make an entry point's `rm -rf /tmp/*` fail. A file system on /tmp would hide the links,
 * so there they are mounts. A path that the app mounts is left alone.
 */
export function lockFolderOf(service: string, container: string, spec: ContainerSpec): LockFolder {
  const { mounts = [], readOnly, environment = {} } = spec;
  const source = join(CONTAINER_LOCKS, `${service}.${container}`);
  const paths = BALENA_FOLDERS.filter((path) => !mounts.some(({ target }) => `${target}/`.startsWith(`${path}/`)));
  const tmp = mounts.find(({ target }) => target === '/tmp');
  const canLink = tmp === undefined && readOnly !== true;
  // A mount point in the node's own /tmp, or in a read-only one, cannot be created without harm.
  const canMount = tmp === undefined || tmp.type === 'tmpfs' || (tmp.type === 'volume' && tmp.readOnly !== true);
  const targets = canLink || !canMount ? [MOUNT_POINT] : paths;
  const tmpMount = join(CONTAINER_TMP, `${service}.${container}`);
  const optionsWith = (folder: string): readonly string[] => [
    ...targets.map((target) => `--volume=${source}:${target}:rw,nosuid,nodev,noexec`),
    ...(Object.hasOwn(environment, PATH_VARIABLE) ? [] : [`--env=${PATH_VARIABLE}=${folder}/updates.lock`]),
  ];
  return {
    // The variable names a mount point and no link, so that it stays valid when a program empties /tmp.
    options: optionsWith(targets.includes(MOUNT_POINT) ? MOUNT_POINT : '/tmp/balena'),
    labelled: optionsWith(canMount ? '/tmp/balena' : MOUNT_POINT),
    variables: { LOCK_FOLDER: MOUNT_POINT, LOCK_LINKS: canLink ? paths.join(' ') : '', TMP_MOUNT: tmpMount },
    step: `hold_tmpfs ${quoted([source, TMPFS_OPTIONS])}`,
    cleanUp: [source, tmpMount].map((folder) => `release_folder ${quoted([folder])}`).join('\n'),
  };
}
