/**
 * Finds the files that Docker's containers have beside a mounted file, such as SQLite's NAME-wal. They are in a
 * container's own layer, so a copy of the mounted file lacks what they hold.
 */
import { spawn } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  createReadStream,
  lstatSync,
  mkdirSync,
  mkdtempDisposableSync,
  mkdtempSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { copyFile, open } from 'node:fs/promises';
import { basename, join, posix } from 'node:path';
import { extract, type Header } from 'tar-stream';
import { docker, type Matched, refused } from './docker-project.ts';
import { INDEX_SUFFIX, JOURNAL_SUFFIXES, stampOf, storeOf } from './stored-files.ts';

/**
 * Returns a folder in `scratch` for each of the `imported` files that has such files. It has the contents of that file's
 * volume, as if the mesh had stopped the container. Throws if another mounted file has some. Pass only stopped
 * containers, because a clean stop may remove them.
 */
export async function includeFilesBeside(
  containers: readonly Matched[],
  imported: readonly string[],
  scratch: string,
): Promise<ReadonlyMap<string, string>> {
  const volumes = new Map<string, string>();
  for (const each of containers)
    for (const { Source, Destination, beside } of await filesBeside(each)) {
      const file = imported.find((path) => realpathSync(path) === realpathSync(Source));
      const [first = ''] = beside.keys();
      if (file === undefined)
        throw refused(
          `Docker's container ${each.container} has ${Destination}${first} beside the mounted file ${Destination}, and the move would leave that data behind`,
          `Stop the container, save the file with \`docker cp ${each.Name.slice(1)}:${Destination}${first} ${Source}${first}\`, and only then mount a folder with both files instead.`,
        );
      const volume = volumes.get(file) ?? (await volumeWith(file, scratch));
      volumes.set(file, volume);
      const store = join(volume, storeOf(each.container, basename(file), 'companions'));
      mkdirSync(store, { recursive: true });
      for (const [suffix, { uid, gid }] of beside) {
        const copy = join(store, `stored.${basename(file)}${suffix}`);
        await docker('cp', `${each.Id}:${Destination}${suffix}`, copy);
        chownSync(copy, uid, gid);
      }
      symlinkSync(await stampOf(file), join(store, 'stamp'));
    }
  return volumes;
}

/**
 * Moves the journals of mounted databases out of stopped containers, to beside the mounted file. Call this once the mesh
 * has the app. A container that kept its journal would apply it to the newer file that `app down` gives back.
 */
export async function moveJournalsOut(containers: readonly Matched[]): Promise<void> {
  using scratch = mkdtempDisposableSync('/var/tmp/robonet-move-');
  const empty = join(scratch.path, 'empty');
  for (const each of containers)
    for (const { Source, Destination, beside } of await filesBeside(each))
      for (const [suffix, { uid, gid, mode }] of beside) {
        if (!JOURNAL_SUFFIXES.includes(suffix)) continue;
        const inContainer = `${each.Id}:${Destination}${suffix}`;
        const copy = join(scratch.path, 'journal');
        await docker('cp', inContainer, copy);
        // With `wx`, root follows no link that the project's owner has put there.
        await using saved = await open(freePathOf(Source + suffix), 'wx', mode);
        await saved.writeFile(createReadStream(copy));
        await saved.chown(uid, gid);
        await saved.sync();
        writeFileSync(empty, '');
        chownSync(empty, uid, gid);
        chmodSync(empty, mode);
        await docker('cp', '--archive', empty, inContainer);
      }
}

const freePathOf = (path: string): string =>
  lstatSync(path, { throwIfNoEntry: false }) === undefined ? path : freePathOf(`${path}.docker`);

/** Makes a folder with a copy of the file. */
async function volumeWith(file: string, scratch: string): Promise<string> {
  const folder = join(mkdtempSync(join(scratch, 'file-')), 'volume');
  const copy = join(folder, basename(file));
  const { uid, gid } = statSync(file);
  mkdirSync(folder);
  await copyFile(file, copy);
  chownSync(copy, uid, gid);
  return folder;
}

interface MountedFile {
  readonly Source: string;
  readonly Destination: string;
  /** The files beside it that are not empty, by what their names add to its name. */
  readonly beside: ReadonlyMap<string, Header>;
}

/** Returns the container's writable mounted files that have such files. */
async function filesBeside({ Id, Mounts }: Matched): Promise<readonly MountedFile[]> {
  const mounted = Mounts.filter(
    ({ Type, RW, Source }) => Type === 'bind' && RW !== false && statSync(Source, { throwIfNoEntry: false })?.isFile(),
  );
  if (mounted.length === 0) return [];
  const written = (await docker('diff', Id))
    .split('\n')
    .flatMap((line) => (/^[AC] /.test(line) ? [line.slice(2)] : []))
    .filter((path) => !Mounts.some(({ Destination }) => Destination === path));
  const found: MountedFile[] = [];
  for (const { Source, Destination } of mounted) {
    const beside = new Map<string, Header>();
    for (const path of written.filter((each) => isBeside(each, Destination))) {
      const header = await headerOf(Id, path);
      if (header.size > 0) beside.set(path.slice(Destination.length), header);
    }
    if (beside.size > 0) found.push({ Source, Destination, beside });
  }
  return found;
}

const isBeside = (path: string, mounted: string): boolean =>
  path.startsWith(mounted) && posix.dirname(path) === posix.dirname(mounted) && path !== mounted + INDEX_SUFFIX;

/** Reads only the first header of Docker's archive. Its size is 0 for anything but a file. */
async function headerOf(id: string, path: string): Promise<Header> {
  const copy = spawn('docker', ['cp', `${id}:${path}`, '-'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const { promise, resolve, reject } = Promise.withResolvers<Header>();
  const fail = (): void =>
    reject(refused(`cannot read ${path} in Docker's container`, `Run \`docker cp ${id}:${path} .\` to see the cause.`));
  copy.on('error', fail);
  copy.stdout.pipe(extract()).on('entry', resolve).on('error', fail).on('finish', fail);
  try {
    return await promise;
  } finally {
    copy.stdout.destroy();
    copy.kill();
  }
}
