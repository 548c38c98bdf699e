/** Reads and fills the host paths of a service as root. */
import { errors } from './public/errors.ts';
import { dataPathsOf } from './public/host-data.ts';
import { TAR_OPTIONS } from '#agent/features/deploy/volumes/public/tar-options.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { onlyAdmins } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { quoted } from '#agent/platform/workloads/container-arguments.ts';
import { MOUNT_FUNCTIONS } from '#agent/platform/workloads/container-mounts.ts';
import { runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Permissions } from './permissions.ts';
import { Records } from './records.ts';

const TAR = quoted(['tar', ...TAR_OPTIONS]);
/** The only member of the archive of a path that is a file. */
const SINGLE_FILE = '.robonet-file';
/** Inside the path, so that it is on the same disk. */
const STAGING = '.robonet-restore';

/** The empty mount point of an absent disk must not replace the backup of its files. */
const PACK = `${MOUNT_FUNCTIONS}
[ -e "$1" ] || refuse "it does not exist"
host_path "$1"
if [ -d "$1" ]; then exec ${TAR} --sort=name -c -f - -C "$1" .; fi
exec ${TAR} -c -h -f - --transform='s/.*/${SINGLE_FILE}/' -C "$(dirname "$1")" "./$(basename "$1")"`;

const STAGE = `${MOUNT_FUNCTIONS}
host_path "$1"
if [ ! -d "$1" ] || ls -A "$1" | grep -qvxF -e lost+found -e ${STAGING}; then exit; fi
rm -rf "$1/${STAGING}"; mkdir -m 700 "$1/${STAGING}"; echo staged`;

const COMMIT = `staging=$1/${STAGING}
if [ -f "$staging/${SINGLE_FILE}" ]; then
  mv -T "$staging/${SINGLE_FILE}" "$1${STAGING}"; rm -r "$staging"; rmdir "$1"; mv -T "$1${STAGING}" "$1"
else
  chown --reference="$staging" "$1"; chmod --reference="$staging" "$1"
  find "$staging" -mindepth 1 -maxdepth 1 ! -name lost+found -exec mv -t "$1" {} +; rm -r "$staging"
fi
sync -f "$1"`;

/** The archive cannot write outside the folder. */
export async function unpack(folder: string, input: AsyncIterable<Uint8Array>): Promise<void> {
  await runAsRoot({ script: `${TAR} -xp -f - -C "$1"; cat >/dev/null`, words: [folder], input, confinedTo: folder });
}

export async function* packHostPath(platform: Platform, name: string, path: string): AsyncGenerator<Uint8Array> {
  requireGrant(platform, name, path);
  try {
    yield* streamAsRoot({ script: PACK, words: [path] });
  } catch (error) {
    throw faultOf(path, error);
  }
}

/** Returns false, and changes nothing, if the path holds files. */
export async function fillHostPath(
  platform: Platform,
  { name, path }: { readonly name: string; readonly path: string },
  by: Principal,
  archive: AsyncIterable<Uint8Array>,
): Promise<boolean> {
  if (!platform.authority.actsAsAdmin(by)) throw onlyAdmins(name, 'fill its host paths', by);
  await new Records(platform.store).definitions.get(name);
  requireGrant(platform, name, path);
  try {
    if ((await runAsRoot({ script: STAGE, words: [path] })) === '') return false;
    await unpack(`${path}/${STAGING}`, archive);
    await runAsRoot({ script: COMMIT, words: [path] });
    return true;
  } catch (error) {
    throw faultOf(path, error);
  }
}

/** Any member can write a definition, so only its approval counts. */
function requireGrant(platform: Platform, name: string, path: string): void {
  const records = new Records(platform.store);
  const { spec, author } = records.find(name).value;
  const isApproved = new Permissions(platform, records).refusal(name, spec, author, 0) === null;
  const isHere = spec.on.length === 0 || spec.on.includes(platform.members.self().aid);
  if (!isApproved || !isHere || !dataPathsOf(spec).includes(path))
    throw new Fault('RN-MESH-131', `${path} on this node is not an approved host path of ${name}`);
}

function faultOf(path: string, cause: unknown): Fault {
  return isFault(cause) ? cause : new Fault(errors['RN-SERVICE-002'], `${path}: ${messageOf(cause)}`, { cause });
}
