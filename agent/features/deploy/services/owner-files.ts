/**
 * Merges the owner's edits of a writable folder into its volume. A manifest beside the volume, and so in its snapshots,
 * records what the owner delivered last. It is the base of a three-way comparison of each file.
 */
import { hash } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import * as z from 'zod';
import type { BundledFile } from '#agent/platform/workloads/containers.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import type { FileComparison } from './contract.ts';

const manifest = z.object({ digest: z.string(), hashes: z.array(z.tuple([z.string(), z.string()])) });
export type Hashes = ReadonlyMap<string, string>;

const PATHS_PER_SCRIPT = 100;
const CONFLICTS_SHOWN = 5;
const MISSING = 'missing';

/** The app can put a link anywhere in its volume. `enter FILE` changes to the file's folder unless a link leads there. */
const FUNCTIONS = `root=$(realpath -e "$1"); shift
enter() { folder=$root/$1; folder=\${folder%/*}; name=./\${1##*/}; cd -P "$folder" 2>/dev/null && [ "$PWD" = "$folder" ]; }
show() { dd if="$name" iflag=nofollow,nonblock,fullblock bs=64K count="$1" status=none; }
`;

const HASH = `for path; do
  if [ "$(realpath -m "$root/$path")" != "$root/$path" ]; then echo other
  elif [ ! -e "$root/$path" ]; then echo ${MISSING}
  elif enter "$path" && [ -f "$name" ]; then show 256 | sha256sum | cut -c1-64
  else echo other; fi
done`;

/** Takes a path, mode and size for each file, and the contents on standard input. What is new gets its folder's owner. */
const WRITE = `create() {
  if enter "$1"; then return 0; fi
  case $1 in */*) create "\${1%/*}";; *) exit 1;; esac
  mkdir -m 755 "$name"; chown -h --reference=. "$name"; enter "$1"
}
while [ $# -gt 0 ]; do
  create "$1"; model=.; mode=$2
  if [ -f "$name" ]; then model=$name; mode=$(printf %o $((0$(stat -c %a "$name") & 0666 | 0$2 & 0111))); fi
  rm -f .robonet-new
  (umask 077; dd of=.robonet-new conv=excl,fsync iflag=fullblock,count_bytes bs=64K count="$3" status=none)
  [ "$(stat -c %s .robonet-new)" = "$3" ]
  exec 3<.robonet-new
  [ "$(readlink /proc/self/fd/3)" = "$PWD/.robonet-new" ]
  chown --reference="$model" /proc/self/fd/3; chmod "$mode" /proc/self/fd/3
  mv -T .robonet-new "$name"; sync .; shift 3
done`;

const contentOf = ({ content }: BundledFile): Buffer => Buffer.from(content ?? '', 'base64');

export const hashesOf = (files: readonly BundledFile[]): Hashes =>
  new Map(files.filter(({ content }) => content !== null).map((file) => [file.path, hash('sha256', contentOf(file))]));

/** No volume's name starts with a dot. */
const manifestPath = (volume: string): string => join(dirname(volume), `.${basename(volume)}.delivered`);

export async function readManifest(volume: string): Promise<z.infer<typeof manifest> | undefined> {
  const text = await runAsRoot({ script: '[ ! -f "$1" ] || cat "$1"', words: [manifestPath(volume)] });
  return text === '' ? undefined : manifest.parse(JSON.parse(text));
}

export async function writeManifest(volume: string, digest: string, hashes: Hashes): Promise<void> {
  const bytes = Buffer.from(JSON.stringify({ digest, hashes: [...hashes] }));
  await runAsRoot({
    script:
      'umask 077; rm -f "$1.new"; dd of="$1.new" conv=excl,fsync status=none; [ "$(stat -c %s "$1.new")" = "$2" ]; mv -T "$1.new" "$1"',
    words: [manifestPath(volume), String(bytes.length)],
    input: Readable.from([bytes]),
  });
}

export async function compareFiles(volume: string, wanted: Hashes): Promise<FileComparison> {
  const delivered = await readManifest(volume);
  const base = new Map(delivered?.hashes);
  const edited = [...wanted.keys()].filter((path) => wanted.get(path) !== base.get(path));
  const dropped = [...base.keys()].filter((path) => !wanted.has(path));
  const result: FileComparison = {
    hasManifest: delivered !== undefined,
    isEdited: edited.length > 0,
    sent: [],
    conflicts: [],
    removed: [],
  };
  for (const paths of batchesOf([...edited, ...dropped], PATHS_PER_SCRIPT)) {
    const actual = (await runAsRoot({ script: FUNCTIONS + HASH, words: [volume, ...paths] })).split('\n');
    for (const [index, path] of paths.entries()) {
      if (!wanted.has(path)) {
        if (actual[index] !== MISSING) result.removed.push(path);
      } else if (actual[index] === (base.get(path) ?? MISSING)) result.sent.push(path);
      else if (actual[index] !== wanted.get(path)) result.conflicts.push({ path });
    }
  }
  for (const conflict of result.conflicts.slice(0, CONFLICTS_SHOWN)) {
    const script = `${FUNCTIONS}if enter "$1" && [ -f "$name" ] && [ ! -L "$name" ]; then show 1; fi`;
    conflict.text = await runAsRoot({ script, words: [volume, conflict.path] });
  }
  return result;
}

/** Can be repeated after a power cut. Returns the files that stay, because the app has changed them too. */
export async function mergeFiles(volume: string, digest: string, files: readonly BundledFile[]): Promise<string[]> {
  const hashes = new Map(hashesOf(files));
  if ((await readManifest(volume)) === undefined) {
    // Such data comes from a backup or an import. A file that it lacks, such as an old journal, was deleted by the app.
    const hasData = (await runAsRoot({ script: 'ls -A "$1" | head -n 1', words: [volume] })) !== '';
    await writeManifest(volume, '', hasData ? hashes : new Map());
  }
  const { sent, conflicts } = await compareFiles(volume, hashes);
  for (const batch of batchesOf(
    files.filter(({ path }) => sent.includes(path)),
    PATHS_PER_SCRIPT,
  ))
    await runAsRoot({
      script: FUNCTIONS + WRITE,
      words: [volume, ...batch.flatMap((file) => [file.path, file.mode.toString(8), String(contentOf(file).length)])],
      input: Readable.from(batch.map(contentOf)),
      confinedTo: volume,
    });
  // A file that the owner removed stays in the volume, and so keeps its base. So does a conflict, for the next plan.
  for (const { path } of conflicts) hashes.delete(path);
  await writeManifest(volume, digest, new Map([...((await readManifest(volume))?.hashes ?? []), ...hashes]));
  return conflicts.map(({ path }) => path);
}
