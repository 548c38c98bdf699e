/**
 * `npm run test:images`: builds both images with the product's own command and starts them in virtual computers on the virtual LAN; the container, too.
 * What takes long is kept: the Debian systems in `~/.cache/robonet/images`, the executables in `dist/`. `--only` takes some.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '#core/node/command-line/report.ts';
import { type Tally, failuresOfReport, sumOf, tallyLine, tallyOfReport } from '#scripts/quality/tally.ts';
import { writeNetbootFiles } from '#scripts/release/netboot.ts';
import { dnsmasqPackages } from '#test/lan/stage/podman-packages.ts';
import { CONTAINER_ARCHITECTURES, containerBase } from '#test/images/container-base.ts';
import { RELEASE_URL } from '#test/images/boards.ts';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { machineTree } from '#test/lan/lab/base-tree.ts';
import { prepareAppMesh } from '#test/images/app-mesh.ts';

const root = resolve(import.meta.dirname, '..');
const output = join(root, 'dist', 'images');
const kinds = [
  'arm64',
  'bios',
  'uefi',
  'phone',
  'release',
  'netboot',
  'stick',
  'undo',
  'undo-boot',
  'arm-undo',
  'container',
  'debian',
  'apps',
  'features',
  'hotplug',
  'debian-12',
  'npm',
] as const;
type Kind = (typeof kinds)[number];
const BOARD_KINDS = ['arm64', 'bios', 'uefi'] as const;
const APP_KINDS = ['apps', 'features', 'hotplug'] as const;
const STAGE_KINDS: readonly Kind[] = ['debian-12', 'npm'];

/** A test file runs one emulated machine at a time, which needs a processor and up to 2 GiB. */
const FILES_AT_ONCE = Math.min(availableParallelism(), 4);
/** They start first, so that no processor idles at the end of the run. */
const LONGEST_FILES = [
  'system-update-secure-boot',
  'system-update-bios',
  'system-update-arm',
  'stick',
  'netboot',
  'features',
  'apps',
  'system-update-pi-os',
  'boot',
  'release',
].map((name) => `test/images/${name}.test.ts`);

const USAGE = `usage: npm run test:images [-- --only KIND[,KIND…]]

Builds the images and the container, and starts them in emulators on the virtual LAN. Repeats four journeys on Debian 12.
Installs the npm package from a tarball and from git, and checks that a rebuild gives the same bytes.
kinds: ${kinds.join(', ')}
Example: npm run test:images -- --only bios,container
`;

const failures: string[] = [];
const tallies: Tally[] = [];

/** Records a failure for the end of the run. Returns whether the step succeeded. */
async function step(what: string, perform: () => Promise<unknown>): Promise<boolean> {
  const startedAt = performance.now();
  process.stdout.write(`\n== ${what}\n`);
  try {
    await perform();
    return true;
  } catch (error) {
    process.stdout.write(`FAILED ${what}: ${messageOf(error)}\n`);
    failures.push(`${what}: ${messageOf(error)}`);
    return false;
  } finally {
    process.stdout.write(`== ${what}: ${((performance.now() - startedAt) / 1_000).toFixed(0)} s\n`);
  }
}

async function exitCodeOf(program: string, words: readonly string[]): Promise<number> {
  const env = { ...process.env, ROBONET_IMAGES: output };
  const child = spawn(program, words, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'], env });
  await once(child, 'exit');
  return child.exitCode ?? 1;
}

async function run(program: string, words: readonly string[]): Promise<void> {
  const code = await exitCodeOf(program, words);
  if (code !== 0) throw new Error(`${basename(program)} exited with ${code}`);
}

/** Runs a file's tests of these kinds on a virtual LAN of their own. */
async function runTests(chosen: readonly Kind[], file: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-images-'));
  const path = join(folder, 'report.json');
  const reporters = ['default', 'json', join(root, 'scripts/quality/failure-reporter.ts')];
  try {
    const code = await exitCodeOf(process.execPath, [
      ...['scripts/lab-shell.ts', '--', process.execPath, 'node_modules/vitest/vitest.mjs'],
      ...['run', '--project', 'images', '-t', chosen.map((kind) => `kind ${kind}(?!-)`).join('|')],
      ...reporters.map((name) => `--reporter=${name}`),
      `--outputFile.json=${path}`,
      file,
    ]);
    const report: unknown = JSON.parse(await readFile(path, 'utf8'));
    const tally = tallyOfReport(report, code);
    const hasOnlyOtherKinds = code === 0 && tally.passed === 0 && chosen.length < kinds.length;
    if (hasOnlyOtherKinds) return;
    tallies.push(tally);
    if (tally.failed > 0) throw new Error([tallyLine(tally), ...failuresOfReport(report)].join('\n'));
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** What systemd does at its start, for machines without one: the kernel is told of the emulators that are installed. */
async function tellKernelOfEmulators(): Promise<void> {
  const registered = '/proc/sys/fs/binfmt_misc';
  if (!existsSync(join(registered, 'status'))) await run('mount', ['-t', 'binfmt_misc', 'binfmt_misc', registered]);
  if (!existsSync(join(registered, 'qemu-aarch64'))) await run('/lib/systemd/systemd-binfmt', ['qemu-aarch64.conf']);
}

async function buildImage(recipe: string): Promise<void> {
  const provision = join(root, 'dist', `provision-linux-${process.arch}`);
  const isBuilt = await step(`image ${recipe}`, () => run(provision, ['image', recipe, '--no-pack', '--out', output]));
  // Its tests must not start an earlier or unfinished image.
  if (!isBuilt) await rm(join(output, `robonet-${recipe}.img`), { force: true });
}

async function makeRelease(): Promise<void> {
  await mkdir(output, { recursive: true });
  const { key, folder } = maintainerIn(output);
  await rm(folder, { recursive: true, force: true });
  await run(process.execPath, ['scripts/release.ts', '--key', key('release'), '--url', RELEASE_URL, '--out', folder]);
  await containerBase('arm64');
}

async function runTestFiles(chosen: readonly Kind[]): Promise<void> {
  const files = new Set([...LONGEST_FILES, ...globSync('test/images/**/*.test.ts', { cwd: root }).toSorted()]);
  // The workers share this iterator, so each file runs once.
  const pending = files.values();
  const work = async (): Promise<void> => {
    for (const file of pending) await step(file, () => runTests(chosen, file));
  };
  await Promise.all(Array.from({ length: FILES_AT_ONCE }, work));
  if (tallies.length === 0) failures.push('no test ran');
}

async function runSteps(chosen: readonly Kind[]): Promise<void> {
  const wants = (...some: readonly Kind[]): boolean => some.some((kind) => chosen.includes(kind));
  const prepareMachines = async (): Promise<void> => {
    if (wants('arm64', 'arm-undo', 'undo-boot')) await buildImage('raspberry-pi');
    if (wants(...BOARD_KINDS, 'phone', 'netboot', 'stick', 'undo', 'undo-boot')) await buildImage('mini-pc');
    if (wants('netboot')) await step('network boot files', () => writeNetbootFiles(root, output).then(dnsmasqPackages));
    if (wants('container'))
      for (const [architecture] of CONTAINER_ARCHITECTURES)
        await step(`system of the ${architecture} container`, () => containerBase(architecture));
    if (wants('debian')) await step('system of the Debian machine', machineTree);
    if (wants(...APP_KINDS)) await step('system of the app machine', prepareAppMesh);
  };

  if (process.arch === 'x64') await step('emulators', tellKernelOfEmulators);
  // Packing for npm leaves executables with the release's key in dist/, which the next step replaces.
  if (wants('release')) await step('release folder', makeRelease);
  if (!(await step('executables', () => run(process.execPath, ['scripts/build.ts'])))) return;
  await prepareMachines();
  if (chosen.some((kind) => !STAGE_KINDS.includes(kind))) await runTestFiles(chosen);
  for (const stage of STAGE_KINDS)
    if (wants(stage)) await step(`stage ${stage}`, () => run(process.execPath, ['scripts/test.ts', '--only', stage]));
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: { only: { type: 'string' }, help: { type: 'boolean', short: 'h' } } });
  if (values.help === true) return void process.stdout.write(USAGE);
  const asked = new Set(values.only?.split(',') ?? kinds);
  const chosen = kinds.filter((kind) => asked.has(kind));
  if (chosen.length < asked.size) throw new Error(`--only takes some of ${kinds.join(', ')}`);
  await runSteps(chosen);
  if (tallies.length > 0) process.stdout.write(`\ntest/images: ${tallyLine(sumOf(tallies))}\n`);
  if (failures.length > 0) throw new Error(`these steps failed:\n\n${failures.join('\n\n')}`);
}

try {
  await main();
} catch (error) {
  process.stderr.write(`test:images: ${messageOf(error)}\n`);
  process.exitCode = 1;
}
