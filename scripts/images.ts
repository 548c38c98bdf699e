/**
 * `npm run test:images`: builds both images with the product's own command and starts them in virtual computers on the virtual LAN; the container, too.
 * What takes long is kept: the Debian systems in `~/.cache/robonet/images`, the executables in `dist/`. `--only` takes some.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { CONTAINER_ARCHITECTURES, containerBase } from '#test/images/container-base.ts';
import { machineTree } from '#test/lan/lab/base-tree.ts';
import { prepareAppMesh } from '#test/images/app-mesh.ts';

const root = resolve(import.meta.dirname, '..');
const output = join(root, 'dist', 'images');
const kinds = [
  'arm64',
  'bios',
  'uefi',
  'phone',
  'container',
  'debian',
  'apps',
  'features',
  'hotplug',
  'debian-12',
  'npm',
] as const;

const USAGE = `usage: npm run test:images [-- --only KIND[,KIND…]]

Builds the images and the container, and starts them in emulators on the virtual LAN. Repeats four journeys on Debian 12.
Installs the npm package from a tarball and from git, and checks that a rebuild gives the same bytes.
kinds: ${kinds.join(', ')}
Example: npm run test:images -- --only bios,container
`;

async function run(what: string, program: string, words: readonly string[]): Promise<void> {
  const startedAt = performance.now();
  process.stdout.write(`\n== ${what}\n`);
  const code = await new Promise<number>((settle, reject) => {
    const child = spawn(program, words, {
      cwd: root,
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...process.env, ROBONET_IMAGES: output },
    });
    child.on('error', reject);
    child.on('exit', (exit) => {
      settle(exit ?? 1);
    });
  });
  process.stdout.write(`== ${what}: ${((performance.now() - startedAt) / 1_000).toFixed(0)} s\n`);
  if (code !== 0) throw new Error(`${what} failed (${String(code)})`);
}

/** What systemd does at its start, for machines without one: the kernel is told of the emulators that are installed. */
async function tellKernelOfEmulators(): Promise<void> {
  const registered = '/proc/sys/fs/binfmt_misc';
  if (!existsSync(join(registered, 'status')))
    await run('emulators', 'mount', ['-t', 'binfmt_misc', 'binfmt_misc', registered]);
  if (!existsSync(join(registered, 'qemu-aarch64')))
    await run('emulators', '/lib/systemd/systemd-binfmt', ['qemu-aarch64.conf']);
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: { only: { type: 'string' }, help: { type: 'boolean', short: 'h' } } });
  if (values.help === true) return void process.stdout.write(USAGE);
  const chosen = kinds.filter((kind) => values.only === undefined || values.only.split(',').includes(kind));
  if (chosen.length === 0) throw new Error(`--only takes some of ${kinds.join(', ')}`);
  if (process.arch === 'x64') await tellKernelOfEmulators();
  await run('executables', process.execPath, [join(root, 'scripts/build.ts')]);
  const stages = chosen.filter((kind) => kind === 'debian-12' || kind === 'npm').join(',');
  if (stages !== '') await run(stages, process.execPath, [join(root, 'scripts/test.ts'), '--only', stages]);
  const provision = join(root, 'dist', `provision-linux-${process.arch}`);
  const recipes = [
    ...(chosen.includes('arm64') ? ['raspberry-pi'] : []),
    ...(chosen.some((kind) => ['arm64', 'bios', 'uefi', 'phone'].includes(kind)) ? ['mini-pc'] : []),
  ];
  for (const recipe of recipes)
    await run(`image ${recipe}`, provision, ['image', recipe, '--no-pack', '--out', output]);
  if (chosen.includes('container'))
    for (const [architecture] of CONTAINER_ARCHITECTURES) await containerBase(architecture);
  if (chosen.includes('debian')) await machineTree();
  if (chosen.some((kind) => ['apps', 'features', 'hotplug'].includes(kind))) await prepareAppMesh();
  const lab = [
    join(root, 'scripts/lab-shell.ts'),
    '--',
    process.execPath,
    join(root, 'node_modules/vitest/vitest.mjs'),
  ];
  await run('starting them', process.execPath, [
    ...lab,
    'run',
    '--project',
    'images',
    '-t',
    chosen.map((kind) => `kind ${kind}`).join('|'),
  ]);
}

try {
  await main();
} catch (error) {
  process.stderr.write(`test:images: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
