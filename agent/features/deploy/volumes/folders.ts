/** Creates, copies and archives the folders of volumes, with owners, modes, links, holes and extended attributes. */
import { dirname, join } from 'node:path';
import { runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { TAR_OPTIONS } from './public/tar-options.ts';
import { notFound, refused } from './public/errors.ts';

/** Without systemd a volume is in the service's home, where the service could put a link in its place. */
const IS_FOLDER = 'folder() { [ -d "$1" ] && [ ! -L "$1" ]; }\n';
const SET_ASIDE = 'if [ -e "$1" ] || [ -L "$1" ]; then mv -T "$1" "$2"; echo moved; fi';
const TAR = `tar ${TAR_OPTIONS.map((option) => `'${option}'`).join(' ')}`;

/**
 * tar exits with 0 if its input ends between two files or inside a header. Only `--block-number` tells whether it reached the end marker,
 * where it may stop reading.
 */
const UNPACK = `end=$(LC_ALL=C ${TAR} --block-number -xp -f - -C "$1"); cat >/dev/null
case $end in
  'block 0:'*) echo 'it is empty' >&2; exit 1;;
  *'Block of NULs'*) sync -f "$1";;
  *) echo 'it is incomplete, as after an interrupted copy' >&2; exit 1;;
esac`;

/** No volume's name starts with a dot. */
export const STAGING = '.incoming';
const stagingOf = (path: string): string => join(dirname(path), STAGING);

const run = (script: string, ...words: readonly string[]): Promise<string> =>
  runAsRoot({ script: IS_FOLDER + script, words });

export async function missingFolders(paths: readonly string[]): Promise<readonly string[]> {
  return (await run('for path; do folder "$path" || echo "$path"; done', ...paths)).split('\n').filter(Boolean);
}

/** Keeps a folder that exists. Otherwise it starts as a copy of `seed`, if that exists; returns whether it did. */
export async function createFolder(path: string, seed: string): Promise<boolean> {
  const script = `if folder "$1"; then exit 0; fi
mkdir -p "\${1%/*}"; rm -rf "$3"
if folder "$2"; then cp -a --reflink=auto "$2" "$3"; echo copied; else mkdir -m 755 "$3"; fi
sync -f "$3"; mv -T "$3" "$1"; sync -f "$1"`;
  return (await run(script, path, seed, stagingOf(path))) !== '';
}

/** Renames a folder, if it exists, to `aside`. */
export async function setAside(path: string, aside: string): Promise<boolean> {
  return (await run(SET_ASIDE, path, aside)) !== '';
}

export async function deleteFolders(paths: readonly string[]): Promise<void> {
  await run('rm -rf --one-file-system "$@"', ...paths);
}

/** Unpacks beside `path`, which stays as it is. Returns the new folder. */
export async function unpackBeside(path: string, input: AsyncIterable<Uint8Array>): Promise<string> {
  const staging = stagingOf(path);
  await run('rm -rf "$1"; mkdir -p "$1"', staging);
  try {
    await runAsRoot({ script: UNPACK, words: [staging], input, confinedTo: staging });
  } catch (error) {
    await deleteFolders([staging]);
    throw isFault(error)
      ? error
      : refused(
          `the archive cannot be unpacked: ${messageOf(error)}`,
          'Give a folder or a complete, uncompressed tar file, and check the free space.',
        );
  }
  return staging;
}

/** Returns whether there was a folder at `path`, which is then at `aside`. */
export async function replaceFolder(path: string, replacement: string, aside: string): Promise<boolean> {
  return (await run(`${SET_ASIDE}; mv -T "$3" "$1"; sync -f "$1"`, path, aside, replacement)) !== '';
}

/** A link on the way to the entry would lead root out of the volume. Arguments: the volume, the entry's folder, the entry. */
const HAS_ENTRY = `folder "$1" && cd -P "$1" || exit 0
if [ "$(realpath -m -- "$2")" = "$(realpath -ms -- "$2")" ] && { [ -e "$3" ] || [ -L "$3" ]; }; then echo found; fi`;

/** With `entry`, only that file or folder. `path` must then be in a snapshot, which cannot change after the check. */
export async function* packFolder(path: string, entry?: string): AsyncGenerator<Uint8Array> {
  const member = entry === undefined ? '.' : `./${entry}`;
  if (entry !== undefined && (await run(HAS_ENTRY, path, dirname(member), member)) === '')
    throw notFound(
      `that snapshot has no file or folder ${JSON.stringify(entry)}`,
      "Give the path from the volume's top, without links, or choose another snapshot.",
    );
  yield* streamAsRoot({
    script: `${IS_FOLDER}folder "$1" || { echo 'the volume is not there' >&2; exit 1; }
exec ${TAR} --sort=name --no-unquote -c -f - -C "$1" "$2"`,
    words: [path, member],
  });
}
