/**
 * `npm run test:images`: builds both system images with `provision image`, and boots them in virtual machines on the
 * virtual LAN. It also tests the container image. Slow results are cached: the Debian systems in
 * `~/.cache/robonet/images`, the executables in `dist/`.
 */
import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import {
  type ImageTest,
  imageTestsOf,
  type Kind,
  KINDS,
  KINDS_BY_RECIPE,
  STAGE_KINDS,
} from '#scripts/quality/image-suites.ts';
import { parseOnly, parseTimeLimit, RUN_OPTIONS, RUN_OPTIONS_HELP, runCommand } from '#scripts/quality/run-options.ts';
import { runStage } from '#scripts/quality/stages.ts';
import { ResultTable } from '#scripts/quality/result-table.ts';
import { TestRun } from '#scripts/quality/test-run.ts';
import { writeNetbootFiles } from '#scripts/release/netboot.ts';
import { prepareAppMesh } from '#test/images/app-mesh.ts';
import { piEmulator } from '#test/images/pi-models.ts';
import { RELEASE_URL } from '#test/images/boards.ts';
import { CONTAINER_ARCHITECTURES, containerBase } from '#test/images/container-base.ts';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { machineTree, piOsTree } from '#test/lan/lab/base-tree.ts';
import { dnsmasqPackages, podmanPackages } from '#test/lan/stage/podman-packages.ts';

const root = resolve(import.meta.dirname, '..');
const output = join(root, 'dist', 'images');
const STAGE_OPTIONS = { all: true, niceness: 0 };

/**
 * How many test files run at once. Each runs one emulated machine at a time, which needs a processor and up to 2 GiB.
 */
const FILES_AT_ONCE = Math.min(availableParallelism(), 4);

const USAGE = `usage: npm run test:images [-- --only KIND[,KIND…]] [--resume] [--time-limit TIME]

Builds the images and the container, and starts them in emulators on the virtual LAN. Repeats four journeys on Debian 12.
Installs the npm package from a tarball and from git, and checks that a rebuild gives the same bytes.

  --only KINDS         some of ${KINDS.join(', ')}
${RUN_OPTIONS_HELP}

Examples:
  npm run test:images -- --only bios,container
  npm run test:images -- --resume --time-limit 2h
`;

/**
 * Registers the installed arm64 emulator with the kernel (binfmt_misc), as systemd does at boot on machines that have
 * it.
 */
async function tellKernelOfEmulators(run: TestRun): Promise<void> {
  const registered = '/proc/sys/fs/binfmt_misc';
  if (!existsSync(join(registered, 'status')))
    await run.checked('mount', ['-t', 'binfmt_misc', 'binfmt_misc', registered]);
  if (!existsSync(join(registered, 'qemu-aarch64')))
    await run.checked('/lib/systemd/systemd-binfmt', ['qemu-aarch64.conf']);
}

async function buildImage(run: TestRun, recipe: string): Promise<void> {
  const provision = join(root, 'dist', `provision-linux-${process.arch}`);
  const words = ['image', recipe, '--no-pack', '--out', output];
  const isBuilt = await run.step(`image ${recipe}`, () => run.checked(provision, words));
  // Delete the image after a failed build, so that its tests do not boot an earlier or unfinished image.
  if (!isBuilt) await rm(join(output, `robonet-${recipe}.img`), { force: true });
}

async function makeRelease(run: TestRun): Promise<void> {
  await mkdir(output, { recursive: true });
  const { key, folder } = maintainerIn(output);
  await rm(folder, { recursive: true, force: true });
  const words = ['scripts/release.ts', '--key', key('release'), '--url', RELEASE_URL, '--out', folder];
  await run.checked(process.execPath, words);
  await containerBase('arm64');
}

/** Builds what the tests of these kinds need, because there is no package mirror on the virtual LAN. */
async function prepareMachines(run: TestRun, kinds: readonly Kind[]): Promise<void> {
  const wants = (...some: readonly Kind[]): boolean => some.some((kind) => kinds.includes(kind));
  if (process.arch === 'x64') await run.step('emulators', () => tellKernelOfEmulators(run));
  if (wants('release')) {
    await run.step('release folder', () => makeRelease(run));
    // Packing for npm has left executables with the release's key in dist/.
    await runStage(run, 'build', STAGE_OPTIONS);
  }
  for (const [recipe, users] of Object.entries(KINDS_BY_RECIPE)) if (wants(...users)) await buildImage(run, recipe);
  if (wants('pi-boot', 'pi-join')) await run.step('emulator of the Pi models', piEmulator);
  if (wants('netboot'))
    await run.step('network boot files', () => writeNetbootFiles(root, output).then(dnsmasqPackages));
  if (wants('container'))
    for (const [architecture] of CONTAINER_ARCHITECTURES)
      await run.step(`system of the ${architecture} container`, () => containerBase(architecture));
  if (wants('debian')) await run.step('system of the Debian machine', machineTree);
  if (wants('apps', 'features', 'hotplug')) await run.step('system of the app machine', prepareAppMesh);
  if (wants('pi-os', 'pi-os-radio'))
    await run.step('imitation of Raspberry Pi OS', () => piOsTree().then(podmanPackages));
}

/** Runs each file on a virtual LAN of its own. */
async function runTestFiles(run: TestRun, tests: readonly ImageTest[]): Promise<void> {
  // The workers share this iterator, so each file runs once.
  const pending = tests.values();
  const work = async (): Promise<void> => {
    for (const { file, suite } of pending) await run.vitest(file, suite, [file], { env: { ROBONET_IMAGES: output } });
  };
  await Promise.all(Array.from({ length: FILES_AT_ONCE }, work));
}

async function runKinds(run: TestRun, chosen: readonly Kind[]): Promise<void> {
  if (!(await runStage(run, 'build', STAGE_OPTIONS))) return run.leaveOut(chosen.map((kind) => `kind ${kind}`));
  const tests = imageTestsOf(run.checkout, chosen).filter(({ file, suite }) => run.pendingOf(suite, [file]).length > 0);
  const neededKinds = tests.flatMap(({ kinds }) => kinds);
  if (neededKinds.length > 0) await prepareMachines(run, neededKinds);
  await runTestFiles(run, tests);
  for (const stage of STAGE_KINDS) if (chosen.includes(stage)) await runStage(run, stage, STAGE_OPTIONS);
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: RUN_OPTIONS });
  const { only, resume } = values;
  if (values.help) {
    process.stdout.write(USAGE);
    return 0;
  }
  const chosen = only === undefined ? KINDS : parseOnly(only, KINDS);
  const run = new TestRun({
    root,
    table: new ResultTable(),
    logPath: join(root, 'dist', 'test-images.log'),
    resume,
    timeLimitMs: parseTimeLimit(values['time-limit']),
    continuation: `npm run test:images -- --resume${only === undefined ? '' : ` --only ${only}`}`,
  });
  await runKinds(run, chosen);
  return run.finish();
}

await runCommand(USAGE, main);
