/** Collects what the first-boot check needs from the unpacked system: two programs, some drivers, and every file's checksum. */
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Packed } from './cpio.ts';
import type { Recipe } from './recipes.ts';
import { useTool } from './tools.ts';

const PROGRAMS = ['usr/bin/md5sum', 'usr/bin/perl'];
const LIBRARIES = { amd64: 'usr/lib/x86_64-linux-gnu', arm64: 'usr/lib/aarch64-linux-gnu' } as const;
/** The output limit for the checksum list of a system, which has some ten thousand files. */
const SUMS_BYTES_MAX = 64 * 1024 ** 2;

/** Reads the programs from the unpacked system, with the shared libraries that they need directly or indirectly. */
export async function programsOf(
  system: string,
  { architecture }: Recipe,
  programs: readonly string[] = PROGRAMS,
): Promise<ReadonlyMap<string, Packed>> {
  const paths = new Set(programs);
  const files = new Map<string, Packed>();
  for (const path of paths) {
    const bytes = await readFile(join(system, path));
    files.set(path, { bytes, executable: true });
    for (const [name] of bytes.toString('latin1').matchAll(/(?<=\0)lib(?:[a-z]+|lz4|pcre2-8)\.so\.\d+(?=\0)/g))
      if (existsSync(join(system, LIBRARIES[architecture], name))) paths.add(`${LIBRARIES[architecture]}/${name}`);
  }
  return files;
}

/** The recipe's drivers, unpacked, and numbered so that each comes after those that it needs. */
export async function driversOf(system: string, { id, drivers }: Recipe): Promise<ReadonlyMap<string, Packed>> {
  const [version = ''] = await readdir(join(system, 'usr/lib/modules'));
  const folder = join(system, 'usr/lib/modules', version);
  const lines = (await readFile(join(folder, 'modules.dep'), 'utf8'))
    .split('\n')
    .map((line) => line.split(/:? |:$/).filter((path) => path !== ''));
  const builtIn = await readFile(join(folder, 'modules.builtin'), 'utf8');
  const paths = drivers.flatMap((driver) => {
    const line = lines.find(([path]) => path?.includes(`/${driver}.ko`) === true);
    if (line === undefined && !builtIn.includes(`/${driver}.ko`))
      throw new Fault(ERROR_CODE.invalidImageRecipe, `the kernel of ${id} has no driver ${driver}`);
    return line?.toReversed() ?? [];
  });
  const files = new Map<string, Packed>();
  for (const path of new Set(paths)) {
    const plain = join(folder, path.replace(/\.xz$/, ''));
    if (path.endsWith('.xz')) await useTool(['xz', '--decompress', join(folder, path)]);
    files.set(`robonet/drivers/${String(files.size).padStart(3, '0')}-${basename(plain)}`, {
      bytes: await readFile(plain),
      executable: false,
    });
  }
  return files;
}

/**
 * Returns the checksums of all files in the system, in `md5sum --check` format. They need to detect only accidents, so
 * the fastest hash is enough.
 */
export async function sumsOf(system: string): Promise<string> {
  const script = 'cd "$1" && find . -type f -printf "%P\\0" | sort -z | xargs -0 md5sum --';
  return useTool(['sh', '-c', script, 'sh', system], { outputBytesMax: SUMS_BYTES_MAX });
}
