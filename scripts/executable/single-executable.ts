/**
 * Puts a program text and its assets into a stripped Node binary: Node's own "single executable application" format, made by the very Node
 * version it is put into. The result takes nothing from its surroundings: no NODE_OPTIONS, no debugger on SIGUSR1.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { transform } from 'esbuild';
import { cutElf } from '#scripts/executable/cut-elf.ts';
import { findDataPackage, isNeeded, slimDataPackage } from '#scripts/executable/icu-data.ts';
import { cacheFolder, nodeBase, type NodePackage } from '#scripts/executable/node-base.ts';
import { archivePieces, type PieceIndex } from '#scripts/executable/piece-archive.ts';
import { PLACEHOLDER_BLOB, replaceBlob } from '#scripts/executable/replace-blob.ts';
import { inputKey, madeFrom } from '#scripts/executable/stamp.ts';
import { stripElf } from '#scripts/executable/strip-elf.ts';
import { seaBlob, type SeaSettings } from '#scripts/executable/sea-blob.ts';
import { ENGINE_FLAGS } from './engine-flags.ts';

const run = promisify(execFile);
const fuse = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';

/** A program ready to be put into a base of any 64-bit architecture. */
export interface Program {
  /** File name → text; `main.js` is run first and asks for the others as `./name`. */
  readonly pieces: ReadonlyMap<string, string>;
  /** Files to carry inside: name as the program asks for it → path on disk. */
  readonly assets: ReadonlyMap<string, string>;
  /** A ceiling for the JavaScript heap in MiB, where the program has one. */
  readonly heapMebibytesMax?: number;
}

export function seaSettings(program: Program): SeaSettings {
  const heap = program.heapMebibytesMax === undefined ? [] : [`--max-old-space-size=${program.heapMebibytesMax}`];
  return {
    // Relative on purpose: the path is stored in the result, which must not depend on the folder.
    main: 'program.cjs',
    output: 'program.blob',
    disableExperimentalSEAWarning: true,
    useCodeCache: false,
    useSnapshot: false,
    // Each of V8's worker threads keeps a malloc arena of its own.
    execArgv: ['--disable-sigusr1', '--v8-pool-size=1', ...ENGINE_FLAGS, ...heap],
    // The default, "env", would let NODE_OPTIONS=--require run foreign code inside the program.
    execArgvExtension: 'none',
    assets: Object.fromEntries(program.assets),
  };
}

async function starter(index: PieceIndex): Promise<string> {
  const source = await readFile(join(import.meta.dirname, 'start.ts'), 'utf8');
  const define = { PIECE_INDEX: JSON.stringify(index) };
  return (
    await transform(source, { loader: 'ts', format: 'cjs', platform: 'node', target: 'node24', minify: true, define })
  ).code;
}

/** What turns a Node binary into our program. */
export interface Payload {
  readonly blob: Buffer;
  readonly archive: Buffer;
}

/** `generator` is a Node for this machine. Only a program for the same processor (`isNative`) gets a code cache. */
export async function programPayload(program: Program, generator: string, isNative: boolean): Promise<Payload> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-build-'));
  const pieces = join(folder, 'pieces');
  try {
    await mkdir(pieces);
    for (const [name, text] of program.pieces) await writeFile(join(pieces, name), text);
    if (isNative) await run(generator, ['--random-seed=1', join(import.meta.dirname, 'compile.ts'), pieces]);
    const { archive, index } = archivePieces(program.pieces, (name) =>
      isNative ? readFileSync(join(pieces, `${name}.compiled`)) : Buffer.alloc(0),
    );
    await writeFile(join(folder, 'program.cjs'), await starter(index));
    await writeFile(join(folder, 'sea.json'), JSON.stringify(seaSettings(program)));
    await run(generator, ['--experimental-sea-config', 'sea.json'], { cwd: folder });
    return { blob: await readFile(join(folder, 'program.blob')), archive };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** The same without a code cache, on macOS and Windows. */
export async function portablePayload(program: Program): Promise<Payload> {
  if (program.assets.size > 0) throw new Error('an executable with assets can be built only on Linux');
  const { archive, index } = archivePieces(program.pieces, () => Buffer.alloc(0));
  return { blob: seaBlob(seaSettings(program), await starter(index)), archive };
}

/** A Node executable without the data of languages that our programs do not speak. */
export function withoutLanguages(executable: Buffer): Buffer {
  const all = findDataPackage(executable);
  const needed = slimDataPackage(executable, all, isNeeded);
  const result = Buffer.from(executable);
  result.fill(0, all.start, all.end);
  result.set(needed, all.start);
  return cutElf(result, all.start + needed.length, all.end);
}

/** Write the executable, whole or not at all. */
export async function writeExecutable(template: string, { blob, archive }: Payload, output: string): Promise<void> {
  const part = `${output}.part-${process.pid}`;
  try {
    await writeFile(part, [...replaceBlob(readFileSync(template), blob), archive]);
    await chmod(part, 0o755);
    await rename(part, output);
  } finally {
    await rm(part, { force: true });
  }
}

/** The path of a cached Node base that is stripped, has English only, and holds a placeholder blob injected by postject. */
export async function executableTemplate(base: NodePackage, progress: (line: string) => void): Promise<string> {
  const sources = [
    './single-executable.ts',
    './replace-blob.ts',
    './strip-elf.ts',
    './cut-elf.ts',
    './icu-data.ts',
    'postject/package.json',
  ];
  const { resolve } = createRequire(import.meta.url);
  const key = inputKey({
    base: base.integrity,
    recipe: sources.map((name) => readFileSync(resolve(name), 'utf8')).join(''),
  });
  const path = join(cacheFolder(), 'node', `${base.name}-template-${key.slice(0, 16)}`);
  await madeFrom(path, key, async () => {
    const part = `${path}.part-${process.pid}`;
    try {
      await writeFile(part, stripElf(await readFile(await nodeBase(base, progress))));
      await writeFile(`${part}.blob`, PLACEHOLDER_BLOB);
      // Its warnings "Can't find string offset" are harmless; bin tests run what it made.
      await run(process.execPath, [
        resolve('postject/dist/cli.js'),
        part,
        'NODE_SEA_BLOB',
        `${part}.blob`,
        '--sentinel-fuse',
        fuse,
      ]);
      await writeFile(part, withoutLanguages(await readFile(part)));
      await rename(part, path);
    } finally {
      for (const file of [part, `${part}.blob`]) await rm(file, { force: true });
    }
  });
  return path;
}
