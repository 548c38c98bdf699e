/**
 * Distinguishes an intact host path from one that was partly emptied, since a restore never writes into a host path
 * that holds files.
 */
import { posix } from 'node:path';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { SavedState } from '../format/saved-state.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { RestoreReport } from '../public/restore.ts';
import { NOT_FILLED } from '../storage/errors.ts';

/** The most paths in one call of `services.missing-paths`. In a private folder, each lookup starts a process. */
const LOOKUPS_AT_ONCE = 8;
/** The longest path that `services.missing-paths` accepts. */
const PATH_CHARACTERS_MAX = 500;

interface KeptPath {
  readonly blob: string;
  readonly path: string;
  readonly node: string;
}

export async function failuresOfKeptPath(
  api: ApiCaller,
  saved: SavedState,
  { blob, path, node }: KeptPath,
): Promise<RestoreReport['failed']> {
  const failure = (why: string): RestoreReport['failed'] => [{ name: path, error: `${NOT_FILLED}, and ${why}` }];
  try {
    const sample = await sampleOf(saved.filesOf(blob));
    const paths = sample.map((file) => posix.join(path, file)).filter(({ length }) => length <= PATH_CHARACTERS_MAX);
    while (paths.length > 0) {
      const [missing] = await api.call('services.missing-paths', { node, paths: paths.splice(0, LOOKUPS_AT_ONCE) });
      if (missing !== undefined) return failure(`it lacks some of the backup's, such as ${missing}`);
    }
    return [];
  } catch (error) {
    return failure(`it could not be compared with the backup: ${messageOf(error)}`);
  }
}

/** Returns an evenly spaced sample of the file names. Skips names that are not UTF-8, which cannot be looked up. */
async function sampleOf(files: AsyncIterable<string>): Promise<string[]> {
  let sample: string[] = [];
  let stride = 1;
  let count = 0;
  for await (const file of files) {
    if (count % stride === 0 && !file.includes('\uFFFD')) sample.push(file);
    count += 1;
    if (sample.length <= LIMITS.comparedFilesMax) continue;
    sample = sample.filter((_, index) => index % 2 === 0);
    stride *= 2;
  }
  return sample;
}
