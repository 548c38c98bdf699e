/**
 * Finds the files that Docker's containers have beside a mounted file, such as SQLite's NAME-wal. They are in a
 * container's own layer, so a copy of the mounted file lacks what they hold.
 */
import { spawn } from 'node:child_process';
import { statSync } from 'node:fs';
import { posix } from 'node:path';
import { extract } from 'tar-stream';
import { docker, type Matched, refused } from './docker-project.ts';

/** Throws if a container has such a file. Pass only stopped containers, because a clean stop may remove those files. */
export async function requireNoFilesBeside(containers: readonly Matched[]): Promise<void> {
  for (const { Id, Name, Mounts, container } of containers) {
    const mounted = Mounts.filter(
      ({ Type, RW, Source }) =>
        Type === 'bind' && RW !== false && statSync(Source, { throwIfNoEntry: false })?.isFile(),
    );
    if (mounted.length === 0) continue;
    const written = (await docker('diff', Id))
      .split('\n')
      .flatMap((line) => (/^[AC] /.test(line) ? [line.slice(2)] : []))
      .filter((path) => !Mounts.some(({ Destination }) => Destination === path));
    for (const { Source, Destination } of mounted)
      for (const path of written.filter((each) => isBeside(each, Destination))) {
        if (!(await hasContent(Id, path))) continue;
        throw refused(
          `Docker's container ${container} has ${path} beside the mounted file ${Destination}, and the move would leave that data behind`,
          `Let the app write it back, for SQLite with \`PRAGMA wal_checkpoint(TRUNCATE)\`, and try again. Or stop the container, save the file with \`docker cp ${Name.slice(1)}:${path} ${Source}${path.slice(Destination.length)}\`, and only then mount a folder with both files instead.`,
        );
      }
  }
}

/** SQLite's NAME-shm is only an index of its log, and is not empty even when the log is. */
const isBeside = (path: string, mounted: string): boolean =>
  path.startsWith(mounted) && posix.dirname(path) === posix.dirname(mounted) && path !== `${mounted}-shm`;

/** Whether the path is a file that is not empty. Reads only the first header of Docker's archive. */
async function hasContent(id: string, path: string): Promise<boolean> {
  const copy = spawn('docker', ['cp', `${id}:${path}`, '-'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  const fail = (): void =>
    reject(refused(`cannot read ${path} in Docker's container`, `Run \`docker cp ${id}:${path} .\` to see the cause.`));
  copy.on('error', fail);
  copy.stdout
    .pipe(extract())
    .on('entry', ({ size }) => resolve(size > 0))
    .on('error', fail)
    .on('finish', fail);
  try {
    return await promise;
  } finally {
    copy.stdout.destroy();
    copy.kill();
  }
}
