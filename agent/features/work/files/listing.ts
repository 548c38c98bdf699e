/** Expands a path into world-readable files, following symbolic links as scp does. Each download checks the permissions again. */
import { lstat, readdir, readlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path/posix';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { hostPath } from './host-path.ts';
import { FILE_LIMITS as LIMITS } from './public/limits.ts';
import { EVERYBODY_ENTERS, EVERYBODY_READS, KERNEL, wordsFor } from './public-file.ts';

const LINKS_MAX = 40;

export interface Entry {
  /** The entry's path, relative to the parent of the requested path. */
  readonly name: string;
  readonly kind: 'file' | 'folder' | 'skipped';
  /** The absolute path with symbolic links resolved or, for a skipped entry, why it was skipped. */
  readonly detail: string;
  readonly mode: number;
}

export async function* listPublic({
  path,
  recursive,
}: {
  readonly path: string;
  readonly recursive: boolean;
}): AsyncGenerator<Entry> {
  let count = 0;
  async function* visit(parent: string, name: string, ancestors: readonly string[]): AsyncGenerator<Entry> {
    count += 1;
    if (count > LIMITS.listedFilesMax)
      throw new Fault(ERROR_CODE.fileNotServed, `${path} has more than ${String(LIMITS.listedFilesMax)} entries`);
    const { children, ...entry } = await inspect(parent, basename(name), recursive, ancestors).catch(
      (error: unknown) => {
        if (!isFault(error)) throw error;
        return { kind: 'skipped' as const, detail: error.message, mode: 0, children: [] };
      },
    );
    yield { name, ...entry };
    for (const child of children) yield* visit(entry.detail, `${name}/${child}`, [...ancestors, entry.detail]);
  }
  const parent = await resolve('/', dirname(path));
  const pattern = basename(path);
  const names = /[*?]/.test(pattern) ? (await namesIn(parent)).filter((name) => matches(pattern, name)) : [pattern];
  if (names.length === 0 || pattern === '') throw new Fault(ERROR_CODE.fileNotServed, `no file matches ${path}`);
  for (const name of names) yield* visit(parent, name, []);
}

async function inspect(
  parent: string,
  name: string,
  recursive: boolean,
  ancestors: readonly string[],
): Promise<Omit<Entry, 'name'> & { children: readonly string[] }> {
  const path = await resolve(parent, name);
  const stats = await at(path, (real) => lstat(real));
  const entry = { detail: path, mode: stats.mode & 0o777 };
  if ((stats.mode & EVERYBODY_READS) === 0) throw new Fault(ERROR_CODE.fileNotServed, `${path} is not world-readable`);
  if (stats.isFile()) return { ...entry, kind: 'file', children: [] };
  if (!stats.isDirectory()) throw new Fault(ERROR_CODE.fileNotServed, `${path} is not a regular file`);
  if (!recursive) throw new Fault(ERROR_CODE.fileNotServed, `${path} is a folder; add -r to copy it`);
  if (ancestors.includes(path))
    throw new Fault(ERROR_CODE.fileNotServed, `${join(parent, name)} links to a folder that contains it`);
  return { ...entry, kind: 'folder', children: await namesIn(path) };
}

/**
 * Resolves symbolic links as realpath does, but throws if the path leads through a folder that not every user may
 * enter.
 */
async function resolve(start: string, relative: string): Promise<string> {
  let path = start;
  const pending = relative.split('/');
  for (let links = 0; pending.length > 0;) {
    await requireMode(path, EVERYBODY_ENTERS);
    const next = join(path, pending.shift() ?? '');
    if (KERNEL.has(next.slice(1))) throw new Fault(ERROR_CODE.fileNotServed, `${next} is a virtual file system`);
    if ((await at(next, (real) => lstat(real))).isSymbolicLink()) {
      links += 1;
      if (links > LINKS_MAX) throw new Fault(ERROR_CODE.fileNotServed, `${next} is a symbolic link loop`);
      const target = await at(next, (real) => readlink(real));
      pending.unshift(...target.split('/'));
      if (target.startsWith('/')) path = '/';
    } else path = next;
  }
  return path;
}

async function namesIn(folder: string): Promise<readonly string[]> {
  await requireMode(folder, EVERYBODY_ENTERS | EVERYBODY_READS);
  return (await at(folder, (real) => readdir(real))).sort();
}

async function requireMode(folder: string, bits: number): Promise<void> {
  const { mode } = await at(folder, (real) => lstat(real));
  if ((mode & bits) !== bits) throw new Fault(ERROR_CODE.fileNotServed, `the folder ${folder} is not world-accessible`);
}

function at<Value>(path: string, read: (real: string) => Promise<Value>): Promise<Value> {
  return read(hostPath(path)).catch((error: unknown) => {
    throw new Fault(ERROR_CODE.fileNotServed, wordsFor(error, path));
  });
}

/**
 * Tests a name against a pattern with `*` and `?`, as a shell does. No regular expression is used, because one built
 * from another member's pattern could backtrack for minutes.
 */
export function matches(pattern: string, name: string): boolean {
  if (name.startsWith('.') && !pattern.startsWith('.')) return false;
  const letters = Array.from(name);
  let ends = [0];
  for (const symbol of pattern) {
    const [first] = ends;
    if (first === undefined) return false;
    ends =
      symbol === '*'
        ? Array.from({ length: letters.length - first + 1 }, (_, index) => first + index)
        : ends
            .filter((end) => end < letters.length && (symbol === '?' || symbol === letters[end]))
            .map((end) => end + 1);
  }
  return ends.includes(letters.length);
}
