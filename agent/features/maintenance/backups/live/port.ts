/** The port to files that an app may be writing. Its implementation acts as root. */
import { randomUUID } from 'node:crypto';
import type { Port } from '#agent/platform/machine/machine.ts';
import { type Pause, pauseServices } from '#agent/platform/workloads/pause.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import { LIVE_FILES_SCRIPT } from '../shell/scripts.ts';
import { CHANGED_FILES_MAX, type Chunk, type FileState } from './schemas.ts';

export interface ScanOptions {
  /** restic's patterns of the paths to leave out, relative to the scanned path. */
  readonly excludes: readonly string[];
  /** The time from which a changed file is named. Default: no file is. */
  readonly since?: number | undefined;
  /** The files, relative to the scanned path, that count for the fingerprint only by their names. */
  readonly separate?: readonly string[] | undefined;
  readonly timeoutMs?: number | undefined;
  /**
   * True to sync the file system afterwards, so that a later scan also notices writes to mapped files, and to remove
   * the snapshots that an earlier agent has left.
   */
  readonly precedesCopy?: boolean;
}

export interface Scan {
  /** Changes with every write, rename and deletion. */
  readonly fingerprint: string;
  readonly bytes: number;
  /** True if the timeout has ended the scan. */
  readonly isCutOff: boolean;
  /** The first changed files, relative to the scanned path. */
  readonly changed: readonly string[];
  /** The size and times of each of the `separate` files. */
  readonly states: readonly FileState[];
}

export interface FileSnapshot {
  /** Where the snapshot has each of the paths, in their order. */
  readonly paths: readonly string[];
  remove(): Promise<void>;
}

export interface LiveFiles {
  scan(path: string, options: ScanOptions): Promise<Scan>;
  /** Returns the SHA-256 of a file in hexadecimal, or undefined if there is no such file. */
  digestOf(path: string): Promise<string | undefined>;
  /** Whether a regular file in the path has these chunks. False if a link leads to it. */
  hasChunks(path: string, file: string, chunks: readonly Chunk[]): Promise<boolean>;
  /** Takes one snapshot of all paths. Undefined unless they lie wholly in one btrfs subvolume. */
  snapshot(paths: readonly string[]): Promise<FileSnapshot | undefined>;
  pause(services: readonly string[], msMax: number): Promise<Pause>;
}

/** The start of the name of a snapshot's folder, which is at the top of its subvolume. */
export const SNAPSHOT_PREFIX = '.robonet-snapshot-';

const literal = (text: string): string => text.replaceAll(/[$()*+.?[\\^{|]/g, String.raw`\$&`);

/** Returns the extended regular expression that matches what restic's patterns match below `path`. */
function expressionOf(path: string, excludes: readonly string[]): string {
  const ofName = (name: string): string =>
    name === '**' ? '(/[^/]+)*' : `/${name.replaceAll(/\\(.)/g, '$1').split('*').map(literal).join('[^/]*')}`;
  const patterns = [...excludes, `${SNAPSHOT_PREFIX}*`].map((pattern) => pattern.split('/').map(ofName).join(''));
  return `${literal(path)}(${patterns.join('|')})`;
}

const run = (...words: readonly string[]): Promise<string> => runAsRoot({ script: LIVE_FILES_SCRIPT, words });

export const LIVE_FILES: Port<LiveFiles> = {
  name: 'the files of a backup',
  deadlines: { scan: 6 * HOUR, digestOf: HOUR, hasChunks: HOUR, snapshot: HOUR, pause: MINUTE },
  linux: ({ runDirectory }) => {
    const ownPrefix = `${SNAPSHOT_PREFIX}${randomUUID()}-`;
    return {
      async scan(path, { excludes, since, separate = [], timeoutMs = 0, precedesCopy = false }) {
        const times = [since === undefined ? '' : String(since / SECOND), String(timeoutMs / SECOND)];
        const printed = await run(
          'scan',
          path,
          expressionOf(path, excludes),
          ...times,
          String(precedesCopy),
          ownPrefix,
          String(CHANGED_FILES_MAX),
          ...separate,
        );
        const [fingerprint = '', bytes, end, ...lines] = printed.split('\n').slice(0, -1);
        const states = lines.slice(0, separate.length).map((line) => {
          const [size, ...times] = line.split(' ');
          return { size: Number(size), times: times.join(' ') };
        });
        const changed = lines.slice(separate.length);
        return { fingerprint, bytes: Number(bytes), isCutOff: end === 'cut', changed, states };
      },
      async hasChunks(path, file, chunks) {
        const words = chunks.flatMap(({ offset, length, sha256 }) => [String(offset), String(length), sha256]);
        return (await run('compare', path, file, ...words)) === 'same\n';
      },
      digestOf: async (path) => /^[\da-f]{64}/.exec(await run('digest', path))?.[0],
      async snapshot(paths) {
        // Without a snapshot the files are read in place, which the run checks.
        const printed = await run('snapshot', ownPrefix + randomUUID(), ...paths).catch(() => '');
        const [folder = '', ...copies] = printed.split('\0').slice(0, -1);
        if (copies.length !== paths.length) return undefined;
        const remove = async (): Promise<void> => {
          await run('remove', folder);
        };
        return { paths: copies, remove };
      },
      pause: (services, msMax) => pauseServices(runDirectory, services, msMax),
    };
  },
};
