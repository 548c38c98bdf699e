/**
 * `unit*` are beside the sources, `bin` tests the built executables, and `images` boots whole images. The `lan*` projects run inside
 * `scripts/lab-shell.ts`: `lan-journeys` is part of `npm test`, and the others hold the use cases.
 */
import { globSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** These need a lightly loaded machine. The longest come first. */
const quiet = [
  'first-minute',
  'hostile-load',
  'bulk-provisioning',
  'malformed-connections',
  'scanning',
  'start',
  'lab/lab',
].map((name) => `test/lan/${name}.test.ts`);
/** Each of these runs apps on several hosts, and keeps almost a whole processor busy. The longest come first. */
const heavy = [
  'mishaps/mishaps',
  'upgrade-apps',
  'whole-restore',
  'updates',
  'docker-parity/docker-parity',
  'growing',
  'household-apps',
  'phone',
  'two-nodes',
  'volumes',
  'undo',
  'home-apps',
  'feature-upgrade',
  'containers',
].map((name) => `test/lan/${name}.test.ts`);
const journeys = 'test/lan/journeys/*.test.ts';
/** Node runs the sources itself. Vite's module runner, which `vi.mock` needs, loads them more slowly and calls a getter for each use of an import. */
const experimental = { viteModuleRunner: false, nodeLoader: false };
const lan = { experimental, globalSetup: ['test/lan/global-setup.ts'], testTimeout: 180_000, hookTimeout: 180_000 };

const unitFiles = [
  '{core,mesh,provisioner,agent,scripts,bench}/**/*.test.ts',
  'test/*.test.ts',
  'test/sim/**/*.test.ts',
];
const CHANGES_PROCESS = /\bvi\.(?:mock|doMock|stubEnv|stubGlobal|useFakeTimers)\(|process\.chdir\(|process\.env\S+ = /;
/** These get a process each. The other unit files share processes, so that modules are loaded and optimised once. */
const isolated = globSync(unitFiles, { cwd: import.meta.dirname }).filter((path) =>
  CHANGES_PROCESS.test(readFileSync(new URL(path, import.meta.url), 'utf8')),
);
const unit = {
  // Tests of `provision --found` must not touch the developer's own operator key.
  env: { ROBONET_OPERATOR_KEY: 'node_modules/.cache/test-operator.key' },
  // These only end a test that hangs. Four workers on two slow cores need over a minute for some.
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 30_000 } },
  // Many tests wait for agents' timers, so one worker for each processor would leave it idle.
  maxWorkers: availableParallelism() + 2,
};

const lansAtOnce = Number(process.env['ROBONET_LANS'] ?? 2);

const SLOW = [
  /\/test\/(?:sim\/)?[^/]+$|\.long\.test\.ts$/,
  /\/journeys\/(?:installation|provisioning|workloads)/,
  /\/lan\/(?:interrupted-containers|voice|workflows|volume-disks|storage|services|https|sentinel|vpn|npm-upgrade)/,
];
/** The lighter files mostly wait, so this many of them follow each heavy file. */
const LIGHT_PER_HEAVY = 2;

/** Without a cache, vitest starts the largest files first, and a slow one that starts last leaves a processor idle. */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const group = ({ project }: TestSpecification): number => project.config.sequence.groupOrder;
    const isFast = ({ moduleId }: TestSpecification): number => Number(!SLOW.some((slow) => slow.test(moduleId)));
    // A shared process ends when the next file belongs to another project.
    const isShared = ({ project }: TestSpecification): number => Number(project.name === 'unit');
    const sorted = (await super.sort(files)).sort((a, b) => isFast(a) - isFast(b) || isShared(a) - isShared(b));
    const listed = (paths: readonly string[]): TestSpecification[] =>
      paths.flatMap((path) => files.filter(({ moduleId }) => moduleId.endsWith(path)));
    const named = listed([...heavy, ...quiet]);
    const light = sorted.filter((file) => !named.includes(file));
    const mixed = listed(heavy).flatMap((file) => [file, ...light.splice(0, LIGHT_PER_HEAVY)]);
    return [...mixed, ...light, ...listed(quiet)].sort((a, b) => group(a) - group(b));
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: SlowFirst },
    projects: [
      { test: { ...unit, experimental, name: 'unit', include: unitFiles, exclude: isolated, isolate: false } },
      { test: { ...unit, name: 'unit-isolated', include: isolated } },
      {
        test: {
          name: 'bin',
          include: ['test/bin/**/*.test.ts'],
          globalSetup: ['test/bin/global-setup.ts'],
          maxWorkers: 2,
          sequence: { groupOrder: 4 },
          testTimeout: 120_000,
          hookTimeout: 300_000,
        },
      },
      {
        test: {
          ...lan,
          name: 'lan',
          include: ['test/lan/**/*.test.ts'],
          exclude: [...quiet, journeys],
          maxWorkers: lansAtOnce,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          ...lan,
          name: 'lan-journeys',
          include: [journeys],
          maxWorkers: lansAtOnce,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          ...lan,
          name: 'images',
          include: ['test/images/**/*.test.ts'],
          fileParallelism: false,
          sequence: { groupOrder: 3 },
        },
      },
      {
        test: { ...lan, name: 'lan-quiet', include: quiet, maxWorkers: lansAtOnce, sequence: { groupOrder: 2 } },
      },
    ],
  },
});
