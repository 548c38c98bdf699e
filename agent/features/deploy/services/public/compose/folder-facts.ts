/** Examines a mounted folder on this computer. */
import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path/posix';
import { FieldError } from '#agent/lib/compose/field.ts';
import { startOf } from '#agent/lib/compose/sources.ts';
import { isWritable } from '#core/node/try-system-call.ts';
import type { FolderUse } from '../source.ts';
import { LocalFiles } from './local-files.ts';
import { isWithin, tooLargeToCopy } from './source-tree.ts';

/** Matches the files that only make Git keep an empty folder. */
const PLACEHOLDER = /^\.(?:gitkeep|gitignore|keep)$/;

const nearestExisting = (path: string): string => (existsSync(path) ? path : nearestExisting(dirname(path)));

/** Returns why the folder of a project on this node must stay the real folder, or undefined if it may show a volume. */
export function whyReal(project: string, path: string): FolderUse['reason'] {
  if (isWithin(path, project)) return 'project';
  if (!isWithin(project, path)) return 'outside';
  const existing = nearestExisting(path);
  if (realpathSync(existing) !== physicalPath(project, existing)) return 'outside';
  if (statSync(existing).dev !== statSync(project).dev) return 'other-disk';
  const uid = process.getuid?.();
  const isOwned = [existing, nearestExisting(dirname(path))].every((each) => statSync(each).uid === uid);
  if (uid !== 0 && !isOwned) return 'foreign';
  return isTracked(project, path) ? 'tracked' : undefined;
}

/** Returns the path of a project's folder without the symbolic links that lead to the project. */
export const physicalPath = (project: string, path: string): string =>
  join(realpathSync(project), relative(project, path));

/** Whether the caller may have a single file replaced: it is a plain file in a folder that belongs to the caller. */
export function mayReplace(path: string): boolean {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return false;
  const folder = dirname(realpathSync(path));
  const uid = process.getuid?.();
  return (uid === 0 || statSync(folder).uid === uid) && isWritable(folder);
}

function isTracked(project: string, path: string): boolean {
  // Root may look at a user's repository, but must run none of its programs.
  const options = ['-c', 'safe.directory=*', '-c', 'core.fsmonitor=false', '--literal-pathspecs', '-C', project];
  const { output } = spawnSync('git', [...options, 'ls-files', '-z', '--', relative(project, path)]);
  const files = String((output as typeof output | null)?.[1] ?? '').split('\0');
  return files.some((file) => file !== '' && !PLACEHOLDER.test(basename(file)));
}

/** Returns the disk space that a folder takes, in bytes. */
export function sizeOf(path: string): number {
  const { stdout } = spawnSync('du', ['--summarize', '--block-size=1', '--', path], { encoding: 'utf8' });
  return Number.parseInt(stdout, 10) || 0;
}

/** Whether a read-only folder is too large to travel with the app's source. */
export function exceedsSource(path: string): boolean {
  try {
    new LocalFiles('/').addCopy({ path, at: startOf(path) });
    return false;
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    return error.message === tooLargeToCopy(path);
  }
}
