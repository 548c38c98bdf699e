/** A container's mounts, as options of `podman run` and the shell commands that prepare their sources. Pure. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { ContainerMount } from './container-spec.ts';
import { type BundledFile, type ContainerGroup, localImage } from './containers.ts';
import type { ServiceWorkload } from './workloads.ts';
import { quoted, resolverOf } from './container-arguments.ts';
import { CONTAINER_DATA } from './systemd-driver.ts';
import { HOST_PATH_FUNCTIONS } from './shell/scripts.ts';

export const file = (path: string, content: string, mode = 0o600): BundledFile => ({
  path,
  mode,
  content: Buffer.from(content).toString('base64'),
});
/** Holds bind mounts of volumes' folders, so nothing may delete it recursively. */
const SUBPATHS = '/run/robonet-subpaths';
/** A volume that holds only these folders counts as empty. The second stays until a new volume has its owner. */
const STAGING = '.robonet-filling';
const UNOWNED = '.robonet-unowned';

export const bundlePath = (digest: string): string => join('bundles', digest.slice('sha256:'.length));

/**
 * `copy_whole FOLDER VOLUME` moves the files into place only when all are copied, so that a killed copy is repeated.
 * `fill VOLUME IMAGE FOLDER` fills an empty volume with the image's folder, as Docker does. An image's links lead nowhere outside it.
 * `give VOLUME IMAGE USER` hands a new volume to the container's user, who under Docker would have been given a folder with mkdir and chown.
 * `host_path PATH` creates a missing folder, as Docker does, but not in the place of a disk that is not mounted.
 * `hold_folder MOUNTPOINT VOLUME NAME…` binds a folder of a volume. Another container could replace it with a link
 * before Podman resolves its path, so this binds the working directory after checking where that is.
 */
export const MOUNT_FUNCTIONS = `is_empty() { [ -z "$(ls -A -I ${STAGING} -I ${UNOWNED} "$1")" ]; }
mark_if_new() { if is_empty "$1" && [ "$(stat -c %u "$1")" = 0 ]; then mkdir -p "$1/${UNOWNED}"; fi; }
give_if_new() { if [ -d "$1/${UNOWNED}" ]; then give "$@"; rm -rf "$1/${UNOWNED}"; fi; }
copy_whole() (
  cd -P "$2"; volume=$PWD
  rm -rf ${STAGING}
  chown --reference="$1" "$volume"; chmod --reference="$1" "$volume"
  if ! is_empty "$1"; then
    mkdir ${STAGING} && cd -P ${STAGING} && [ "$PWD" = "$volume/${STAGING}" ] && cp -a "$1/." . || exit
    find . -mindepth 1 -maxdepth 1 -exec mv -t "$volume" {} +
    rmdir "$volume/${STAGING}"
  fi
)
fill() {
  is_empty "$1" || return 0
  root=$(realpath "$(podman image mount "$2")")
  source=$(realpath -e "$root$3" 2>/dev/null) || source=
  case $source in "$root"/*) if [ -d "$source" ]; then copy_whole "$source" "$1"; fi;; esac
  podman image unmount "$2" >/dev/null
}
give() {
  user=\${3:-$(podman image inspect --format='{{.Config.User}}' "$2")}
  case $user in '' | 0 | 0:* | root | root:*) return 0;; esac
  if [ -z "$3" ] && [ "$(stat -c %u "$1")" != 0 ]; then return 0; fi
  case $user in *[!0-9:]*)
    root=$(realpath "$(podman image mount "$2")")
    accounts=$(realpath -e "$root/etc/passwd") || accounts=
    case $accounts in "$root"/*) [ -f "$accounts" ];; *) false;; esac || accounts=/dev/null
    user=$(awk -F: -v name="\${user%%:*}" '$1 == name || $3 == name { print ($3 + 0) ":" ($4 + 0); exit }' "$accounts")
    podman image unmount "$2" >/dev/null;;
  esac
  [ -z "$user" ] || chown -hR -- "$user" "$1"
}
release_folder() { umount -l "$1" 2>/dev/null || true; rmdir "$1" 2>/dev/null || true; }
hold_folder() (
  point=$1; release_folder "$point"; install -d -m 700 ${SUBPATHS} "$point"
  cd -P "$2"; shift 2
  for part; do
    expected=$PWD/$part
    [ -e "./$part" ] || [ -L "./$part" ] || { mkdir -m 755 "./$part"; chown -h --reference=. "./$part"; }
    cd -P "./$part" && [ "$PWD" = "$expected" ] || refuse "$part in its volume is not a plain folder"
  done
  mount --no-canonicalize --bind /proc/self/cwd "$point"
)
${HOST_PATH_FUNCTIONS}`;

/** Docker would create a folder under these names, on which the node's own programs then fail. Debian 13 has no /etc/timezone. */
const STAND_INS: Readonly<Record<string, string>> = {
  '/etc/timezone': "realpath /etc/localtime | sed 's|.*/zoneinfo/||; s|^/.*|Etc/UTC|'",
  '/run/docker.sock': 'true',
  '/var/run/docker.sock': 'true',
};

type Named = ContainerGroup['containers'][string] & { readonly name: string };

interface Mounted {
  readonly option: string;
  /** Shell commands that prepare the source. */
  readonly steps: readonly string[];
  /** Runs when the container has exited. */
  readonly cleanUp?: string;
  readonly files?: readonly BundledFile[];
}

/** No source lies inside another, so a container cannot replace one with a link. */
export function mountsOf(
  service: ServiceWorkload,
  { name, spec: { mounts = [], user = '' }, image }: Named,
  folder: string,
): readonly Mounted[] {
  const resolve = resolverOf(service.secrets ?? {});
  const unnamed = image.volumes
    .filter((target) => !mounts.some((mount) => `${target}/`.startsWith(`${mount.target}/`)))
    .map((target): ContainerMount => ({
      type: 'volume',
      source: `_${name}${target.replace(/[^\w.]/g, '-').slice(0, 60)}-${hash('sha256', target).slice(0, 8)}`,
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
        const steps = [
          ...(given === undefined ? [`mkdir -p ${quoted([volume])}`] : []),
          ...(subpath === undefined ? [] : [`hold_folder ${quoted([source, volume, ...subpath.split('/')])}`]),
          ...(mount.readOnly === true ? [] : [`mark_if_new ${path}`]),
          ...(mount.files === undefined
            ? []
            : [`if is_empty ${path}; then copy_whole "$PWD/${bundlePath(mount.files)}" ${path}; fi`]),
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
        const standIn = STAND_INS[mount.source];
        if (standIn === undefined) return { option: bind(mount.source, propagation), steps: [`host_path ${path}`] };
        const link = `${name}.${String(index)}.host`;
        const step = `rm -f ${link}; if [ -f ${path} ] || [ -S ${path} ]; then ln -s ${path} ${link}; else ${standIn} >${link}; fi`;
        return { option: bind(join(folder, link), propagation), steps: [step] };
      }
      case 'tmpfs': {
        const size = mount.sizeBytes === undefined ? '' : `,size=${String(mount.sizeBytes)}`;
        return {
          option: `--tmpfs=${mount.target}:rw,nosuid,nodev,notmpcopyup,${mount.noExec === true ? 'noexec,' : ''}mode=${(mount.mode ?? 0o1777).toString(8)}${size}`,
          steps: [],
        };
      }
      case 'files': {
        // /run is small and noexec.
        const parent = join(CONTAINER_DATA, '.files', service.name);
        const copy = join(parent, `${name}.${String(index)}`);
        return {
          option: bind(copy, 'nosuid', 'nodev'),
          steps: [`mkdir -p ${parent}; rm -rf ${copy}; cp -a ${bundlePath(mount.source)} ${copy}`],
        };
      }
      case 'text': {
        const path = `${name}.${String(index)}.text`;
        return {
          option: bind(join(folder, path), 'nosuid', 'nodev'),
          steps: [],
          files: [file(path, resolve(mount.content), mount.mode ?? 0o444)],
        };
      }
    }
  });
}
