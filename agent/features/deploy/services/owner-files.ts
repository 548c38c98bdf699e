/**
 * Merges the owner's edits of a writable folder into its volume. A manifest beside the volume, and so in its snapshots,
 * records what the owner delivered last. It is the base of a three-way comparison of each file.
 */
import { hash } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import * as z from 'zod';
import type { SourceTree } from './public/compose/source-tree.ts';
import type { BundledFile } from '#agent/platform/workloads/containers.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import type { FileComparison, FolderListing } from './contract.ts';

const manifest = z.object({
  digest: z.string(),
  hashes: z.array(z.tuple([z.string(), z.string()])),
  executables: z.array(z.string()).default([]),
  /** Another copy of the project, such as a new clone, may lack files that nobody has deleted. */
  origin: z.string().optional(),
  /** The files that came from the owner and were still in the folder. No other is ever deleted. */
  owned: z.array(z.string()).default([]),
});
type Manifest = z.infer<typeof manifest>;

const PATHS_PER_SCRIPT = 100;
const CONFLICTS_SHOWN = 5;
const MISSING = 'missing';

/** The app can put a link anywhere in its volume. `enter FILE` changes to the file's folder unless a link leads there. */
const FUNCTIONS = `root=$(realpath -e "$1"); shift
enter() { folder=$root/$1; folder=\${folder%/*}; name=./\${1##*/}; cd -P "$folder" 2>/dev/null && [ "$PWD" = "$folder" ]; }
show() { dd if="$name" iflag=nofollow,nonblock,fullblock bs=64K count="$1" status=none; }
`;

const HASH = `parent=; for path; do
  full=$root/$path
  if [ "\${full%/*}" != "$parent" ]; then parent=\${full%/*}; resolved=$(realpath -m "$parent"); fi
  if [ "$resolved" != "$parent" ] || [ -L "$full" ]; then echo other
  elif [ ! -e "$full" ]; then echo ${MISSING}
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

const DELETE = 'for path; do if enter "$path"; then rm -f "$name"; sync .; fi; done';

const contentOf = ({ content }: BundledFile): Buffer => Buffer.from(content ?? '', 'base64');

export function listingOf(tree: SourceTree, folder: string): FolderListing {
  const files = tree.bundle(folder).filter(({ content }) => content !== null);
  return {
    hashes: files.map((file) => [file.path, hash('sha256', contentOf(file))]),
    executables: files.filter(({ mode }) => (mode & 0o100) !== 0).map(({ path }) => path),
    origin: tree.origin,
    unread: tree.unreadIn(folder),
  };
}

const isUnread = ({ unread }: FolderListing, path: string): boolean =>
  unread.some((each) => each === '' || `${path}/`.startsWith(`${each}/`));

/** No volume's name starts with a dot. */
const manifestPath = (volume: string): string => join(dirname(volume), `.${basename(volume)}.delivered`);

export async function readManifest(volume: string): Promise<Manifest | undefined> {
  const text = await runAsRoot({ script: '[ ! -f "$1" ] || cat "$1"', words: [manifestPath(volume)] });
  return text === '' ? undefined : manifest.parse(JSON.parse(text));
}

async function writeManifest(volume: string, content: Manifest): Promise<void> {
  const bytes = Buffer.from(JSON.stringify(content));
  await runAsRoot({
    script:
      'umask 077; rm -f "$1.new"; dd of="$1.new" conv=excl,fsync status=none; [ "$(stat -c %s "$1.new")" = "$2" ]; mv -T "$1.new" "$1"',
    words: [manifestPath(volume), String(bytes.length)],
    input: Readable.from([bytes]),
  });
}

/** Records the files as delivered, without writing them. */
export function adoptFiles(volume: string, { hashes, executables, origin }: FolderListing): Promise<void> {
  return writeManifest(volume, { digest: '', hashes, executables, origin, owned: hashes.map(([path]) => path) });
}

export async function compareFiles(volume: string, listing: FolderListing): Promise<FileComparison> {
  const wanted = new Map(listing.hashes);
  const delivered = await readManifest(volume);
  const base = new Map(delivered?.hashes);
  const hasNewContent = (path: string): boolean => wanted.get(path) !== base.get(path);
  const executables = new Set(listing.executables);
  const deliveredExecutables = new Set(delivered?.executables);
  const hasNewMode = (path: string): boolean => executables.has(path) !== deliveredExecutables.has(path);
  const edited = [...wanted.keys()].filter((path) => hasNewContent(path) || hasNewMode(path));
  const dropped = [...base.keys()].filter((path) => !wanted.has(path) && !isUnread(listing, path));
  const changedByApp = new Set<string>();
  const result: FileComparison = {
    hasManifest: delivered !== undefined,
    isEdited: edited.length > 0,
    sent: [],
    settled: [],
    conflicts: [],
    removed: [],
    deleted: [],
  };
  for (const paths of batchesOf([...edited, ...dropped], PATHS_PER_SCRIPT)) {
    const actual = (await runAsRoot({ script: FUNCTIONS + HASH, words: [volume, ...paths] })).split('\n');
    for (const [index, path] of paths.entries()) {
      if (!wanted.has(path)) {
        if (actual[index] !== MISSING) result.removed.push(path);
        if (actual[index] !== base.get(path)) changedByApp.add(path);
      } else if (actual[index] === (base.get(path) ?? MISSING)) result.sent.push(path);
      else if (actual[index] === wanted.get(path)) result.settled.push(path);
      else if (hasNewContent(path)) result.conflicts.push({ path });
    }
  }
  const owned = new Set(delivered?.origin === listing.origin ? delivered.owned : []);
  const deletable = result.removed.filter((path) => owned.has(path));
  // Otherwise the owner has cleared out an old copy of the app's data, of which no part may go.
  if (!deletable.some((path) => changedByApp.has(path))) {
    result.deleted = deletable;
    result.removed = result.removed.filter((path) => !owned.has(path));
  }
  for (const conflict of result.conflicts.slice(0, CONFLICTS_SHOWN)) {
    const script = `${FUNCTIONS}if enter "$1" && [ -f "$name" ] && [ ! -L "$name" ]; then show 1; fi`;
    conflict.text = await runAsRoot({ script, words: [volume, conflict.path] });
  }
  return result;
}

/** Makes the files that both sides have made the same the new base, before the app can change them again. */
export async function recordSettled(volume: string, listing: FolderListing, settled: readonly string[]): Promise<void> {
  const delivered = await readManifest(volume);
  if (delivered === undefined || settled.length === 0) return;
  const hashes = new Map([...delivered.hashes, ...listing.hashes.filter(([path]) => settled.includes(path))]);
  await writeManifest(volume, { ...delivered, hashes: [...hashes] });
}

/** Can be repeated after a power cut. Returns the files that stay, because the app has changed them too. */
export async function mergeFiles(volume: string, digest: string, tree: SourceTree, folder: string): Promise<string[]> {
  const listing = listingOf(tree, folder);
  if ((await readManifest(volume)) === undefined) {
    // Such data comes from a backup or an import. A file that it lacks, such as an old journal, was deleted by the app.
    const hasData = (await runAsRoot({ script: 'ls -A "$1" | head -n 1', words: [volume] })) !== '';
    await adoptFiles(volume, hasData ? listing : { ...listing, hashes: [] });
  }
  const { sent, conflicts, deleted, removed } = await compareFiles(volume, listing);
  for (const paths of batchesOf(deleted, PATHS_PER_SCRIPT))
    await runAsRoot({ script: FUNCTIONS + DELETE, words: [volume, ...paths], confinedTo: volume });
  for (const batch of batchesOf(
    tree.bundle(folder).filter(({ path }) => sent.includes(path)),
    PATHS_PER_SCRIPT,
  ))
    await runAsRoot({
      script: FUNCTIONS + WRITE,
      words: [volume, ...batch.flatMap((file) => [file.path, file.mode.toString(8), String(contentOf(file).length)])],
      input: Readable.from(batch.map(contentOf)),
      confinedTo: volume,
    });

  const before = await readManifest(volume);
  const base = new Map(before?.hashes);
  const wanted = new Map(listing.hashes);
  const isInFolder = (path: string): boolean => wanted.has(path) || isUnread(listing, path);
  const kept = conflicts.map(({ path }) => path);
  // A removed file that stays in the volume keeps its base. So does a conflict, for the next plan.
  const hashes = new Map([
    ...[...base].filter(([path]) => isInFolder(path) || removed.includes(path)),
    ...listing.hashes.filter(([path]) => !kept.includes(path)),
  ]);
  const owned = [...(before?.owned ?? []).filter(isInFolder), ...sent.filter((path) => !base.has(path))];
  const { executables, origin } = listing;
  await writeManifest(volume, { digest, hashes: [...hashes], executables, origin, owned });
  return kept;
}
