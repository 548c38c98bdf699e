/**
 * Builds a Debian package from a list of files, with only `dpkg-deb` and without root. Owners, modes, order and
 * timestamps are fixed, so the build is reproducible.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmod, copyFile, mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** A file of a package: a text, or a copy of one on this disk. */
export interface PackageFile {
  readonly from: { readonly text: string | Uint8Array } | { readonly path: string };
  readonly executable?: boolean;
}

export interface DebianPackage {
  readonly fields: ReadonlyMap<string, string>;
  /** The package's files, by path relative to `/`. */
  readonly files: ReadonlyMap<string, PackageFile>;
  /** The maintainer scripts by name, such as `postinst`. */
  readonly scripts: ReadonlyMap<string, string>;
  /** The timestamp of every file, in seconds since 1970. */
  readonly date: number;
}

/** Builds the package and writes it to `output` atomically. */
export async function writeDebianPackage(contents: DebianPackage, output: string): Promise<void> {
  const tree = await mkdtemp(join(tmpdir(), 'robonet-package-'));
  const part = `${output}.part-${process.pid}`;
  try {
    await chmod(tree, 0o755);
    const sums: string[] = [];
    let bytes = 0;
    for (const [path, { from, executable = false }] of contents.files) {
      const full = join(tree, path);
      await mkdir(dirname(full), { recursive: true, mode: 0o755 });
      if ('path' in from) await copyFile(from.path, full);
      else await writeFile(full, from.text);
      await chmod(full, executable ? 0o755 : 0o644);
      const content = await readFile(full);
      bytes += content.length;
      sums.push(`${createHash('md5').update(content).digest('hex')}  ${path}\n`);
    }
    await mkdir(join(tree, 'DEBIAN'), { mode: 0o755 });
    const fields = new Map([...contents.fields, ['Installed-Size', String(Math.ceil(bytes / 1_024))]]);
    await writeFile(join(tree, 'DEBIAN/control'), controlText(fields), { mode: 0o644 });
    await writeFile(join(tree, 'DEBIAN/md5sums'), sums.sort().join(''), { mode: 0o644 });
    for (const [name, text] of contents.scripts) await writeFile(join(tree, 'DEBIAN', name), text, { mode: 0o755 });
    // Use gzip: the large files are compressed already, or take seconds with it instead of minutes.
    const words = ['--root-owner-group', '-Zgzip', '-z6', '--build', tree, part];
    await run('dpkg-deb', words, {
      env: { PATH: process.env['PATH'], SOURCE_DATE_EPOCH: String(contents.date), LC_ALL: 'C', TZ: 'UTC' },
    });
    await rename(part, output);
  } catch (error) {
    if (
      error instanceof Error &&
      'code' in error &&
      error.code === 'ENOENT' &&
      'path' in error &&
      error.path === 'dpkg-deb'
    )
      throw new Error('dpkg-deb is missing; packages are made on Debian or Ubuntu, or with their package `dpkg`', {
        cause: error,
      });
    throw error;
  } finally {
    await rm(tree, { recursive: true, force: true });
    await rm(part, { force: true });
  }
}

/** The control file; further lines of a field are indented, and an empty one is a dot. */
function controlText(fields: ReadonlyMap<string, string>): string {
  return [...fields]
    .map(([name, value]) => `${name}: ${value.replaceAll('\n\n', '\n.\n').replaceAll('\n', '\n ')}\n`)
    .join('');
}
