/**
 * Produces V8's code cache for the pieces of a program. Only the same Node binary accepts it, so the one for another
 * architecture runs under qemu-user. The cache holds bytecode and no machine code, and so suits every processor model.
 */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { scriptText } from '#scripts/executable/script-text.ts';
import { isThere } from '#scripts/toolchain/needs.mjs';

const run = promisify(execFile);

const EMULATION = {
  // The Cortex-A53 of a Raspberry Pi 3 has the fewest features, and is the quickest to emulate.
  arm64: { machine: 'aarch64', processor: 'cortex-a53', debian: 'arm64' },
  x64: { machine: 'x86_64', processor: 'Nehalem', debian: 'amd64' },
} as const;

/**
 * The V8 flags that make a cache reproducible. V8 copies uninitialised padding into it, which is zero only as long as no
 * full garbage collection has freed memory for reuse. So the heap is large, and no heuristic depends on time or machine.
 */
const REPRODUCIBLE_FLAGS = [
  '--random-seed=1',
  '--predictable',
  '--no-incremental-marking',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=1024',
  '--max-old-space-size=2048',
];

/** The libraries besides libc that Node loads. The cache is made with Node as published, which needs libatomic. */
const NODE_LIBRARIES = ['libstdc++.so.6', 'libatomic.so.1'];

type Architecture = keyof typeof EMULATION;

/**
 * Returns the words that run a program of this architecture when they are put before it: none on such a machine, and
 * the emulator's on another. Returns undefined if the emulator or its libraries are missing.
 */
export function launcherFor(architecture: Architecture, exists = isThere): readonly string[] | undefined {
  if (architecture === process.arch) return [];
  const { machine, processor } = EMULATION[architecture];
  const libraries = `/usr/${machine}-linux-gnu`;
  const emulator = [`qemu-${machine}-static`, `qemu-${machine}`].find((name) => exists(name));
  const hasLibraries = NODE_LIBRARIES.every((name) => exists(`${libraries}/lib/${name}`));
  if (emulator === undefined || !hasLibraries) return undefined;
  return [emulator, '-cpu', processor, '-L', libraries];
}

/** Says why the executables of this architecture have no code cache, and how to get one. */
export function missingCacheText(architecture: Architecture): string {
  const { debian } = EMULATION[architecture];
  const packages = `qemu-user-static libc6-${debian}-cross libstdc++6-${debian}-cross libatomic1-${debian}-cross`;
  const cause =
    process.platform === 'linux'
      ? `qemu-user or its libraries are missing (apt install ${packages})`
      : 'only a build on Linux can produce one';
  return `the ${architecture} executables get no code cache, because ${cause}. They work, but start more slowly, and their bytes differ from a release's`;
}

/** Returns the code cache of each piece. `node` is the command that runs the executable's Node. */
export async function codeCaches(
  pieces: ReadonlyMap<string, string>,
  node: readonly string[],
): Promise<ReadonlyMap<string, Buffer>> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-compile-'));
  const sources = join(folder, 'pieces');
  try {
    await mkdir(sources);
    for (const [name, text] of pieces) writeFileSync(join(sources, name), text);
    // Plain JavaScript, because stripping types would take seconds under emulation.
    writeFileSync(join(folder, 'compile.cjs'), await scriptText('compile.ts'));
    const [program, ...words] = [...node, ...REPRODUCIBLE_FLAGS, 'compile.cjs', 'pieces'];
    await run(program, words, { cwd: folder });
    return new Map([...pieces.keys()].map((name) => [name, readFileSync(join(sources, `${name}.compiled`))]));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
