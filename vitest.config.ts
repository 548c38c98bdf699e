/**
 * `unit*` are beside the sources, `bin` tests the built executables, and `images` boots whole images. The `lan*` projects run inside
 * `scripts/lab-shell.ts`: `lan-journeys` is part of `npm run test:integration`, and `lan` holds the use cases. No suite runs `recorders`, which writes the
 * fixtures of earlier releases.
 */
import { globSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Each of these LAN files keeps almost a whole processor busy. The longest come first. */
const BUSY = [
  'real-programs',
  'mishaps',
  'updates',
  'whole-restore',
  'growing',
  'docker-parity',
  'build-parity',
  'phone',
  'hostile-load',
  'household-apps',
  'home-apps',
  'undo',
  'containers',
  'bulk-provisioning',
];
/** These LAN files mostly wait for timers. The longest come first. */
const WAITING = [
  'interrupted-containers',
  'voice',
  'two-nodes',
  'volume-disks',
  'volumes',
  'workflows',
  'storage',
  'sentinel',
  'mesh-formation',
  'monitoring',
  'leader-failure',
];
const journeys = 'test/lan/journeys/*.test.ts';
const recorders = 'test/lan/recorders/*.test.ts';
/** Node runs the sources itself. Vite's module runner, which `vi.mock` needs, loads them more slowly and calls a getter for each use of an import. */
const experimental = { viteModuleRunner: false, nodeLoader: false };
const lan = { experimental, globalSetup: ['test/lan/global-setup.ts'], testTimeout: 180_000, hookTimeout: 180_000 };

const unitFiles = ['{core,mesh,provisioner,agent,scripts,bench}/**/*.test.ts', 'test/*.test.ts'];
const simulatorFiles = ['test/sim/**/*.test.ts'];
const CHANGES_PROCESS = /\bvi\.(?:mock|doMock)\(|process\.env\S+ = |new Coverage\(|heap-care\.ts/;
/** In a shared process, a measured time would include collecting the heap that other test files left. */
const MEASURES_PROCESSOR_TIME = /\bthreadCpuUsage\(/;
/** These get a process each. The other unit files share processes, so that modules are loaded and optimised once. */
const isolated = globSync([...unitFiles, ...simulatorFiles], { cwd: import.meta.dirname }).filter((path) => {
  const text = readFileSync(new URL(path, import.meta.url), 'utf8');
  return CHANGES_PROCESS.test(text) || MEASURES_PROCESSOR_TIME.test(text);
});
/** A project with its own `exclude` ignores the option `--exclude`, so `scripts/quality/stages.ts` sets this. */
const skipped = process.env['ROBONET_SKIP_LONG_TESTS'] === '1' ? ['**/*.long.test.ts'] : [];
const unit = {
  setupFiles: [
    'test/kit/own-processes.ts',
    ...(process.env['ROBONET_MUTATE'] === '1' ? ['scripts/mutate/setup.ts'] : []),
  ],
  // Tests of `provision --found` must not touch the developer's own operator key.
  env: { ROBONET_OPERATOR_KEY: 'node_modules/.cache/test-operator.key' },
  // These only end a test that hangs. Four workers on two slow cores need over a minute for some.
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 30_000 } },
  // Many tests wait for agents' timers, so one worker for each processor would leave it idle.
  maxWorkers: availableParallelism() + 2,
};

/** The simulators run at the lowest priority, so they can wait long for a processor. */
const BACKGROUND_TIMEOUT_MS = 3 * 3_600_000;

const lansAtOnce = Number(process.env['ROBONET_LANS'] ?? 2);

const SLOW = [
  /\/test\/(?:sim\/(?:agents\/)?)?[^/]+$|\.long\.test\.ts$/,
  /\/journeys\/(?:guides|installation|app-failover|voters|ui|operators)/,
  /\/lan\/(?:plugins|https|services|pools|update|vpn|key-rotation|ingress|apply|app-files|approvals)\./,
];

/** Merges lists so that each is spread over the whole result, in its own order. */
function interleave<Item>(lists: readonly (readonly Item[])[]): Item[] {
  return lists
    .flatMap((list) => list.map((item, index) => ({ item, position: index / list.length })))
    .sort((a, b) => a.position - b.position)
    .map(({ item }) => item);
}

/**
 * Shared files run together, because their process ends when the next file belongs to another project. Those that start programs come first: a fork
 * takes longer as the process grows. Whole agents follow, and the many short files fill the end.
 */
function phaseOf({ project, moduleId }: TestSpecification): number {
  if (project.name !== 'unit') return 0;
  const text = readFileSync(moduleId, 'utf8');
  const startsPrograms = /node:child_process|kit\/sshd|\.linux\(|spawnConfined/.test(text);
  const isHeavy = text.includes('kit/agents') || moduleId.endsWith('.long.test.ts');
  if (startsPrograms) return isHeavy ? 2 : 1;
  return isHeavy ? 3 : 4;
}

/** Without a cache, vitest starts the largest files first, and a slow one that starts last leaves a processor idle. */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const group = ({ project }: TestSpecification): number => project.config.sequence.groupOrder;
    const isFast = ({ moduleId }: TestSpecification): number => Number(!SLOW.some((slow) => slow.test(moduleId)));
    const phases = new Map(files.map((file) => [file, phaseOf(file)]));
    const phase = (file: TestSpecification): number => phases.get(file) ?? 0;
    const sorted = (await super.sort(files)).sort((a, b) => phase(a) - phase(b) || isFast(a) - isFast(b));
    const useCases = files.filter(({ project }) => project.name === 'lan');
    const listed = (names: readonly string[]): TestSpecification[] =>
      names.flatMap((name) => useCases.filter(({ moduleId }) => moduleId.endsWith(`/${name}.test.ts`)));
    const named = listed([...BUSY, ...WAITING]);
    const others = sorted.filter((file) => !named.includes(file));
    // The mix keeps the load even.
    return interleave([listed(BUSY), listed(WAITING), others]).sort((a, b) => group(a) - group(b));
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: SlowFirst },
    projects: [
      {
        test: {
          ...unit,
          experimental,
          name: 'unit',
          setupFiles: ['test/kit/unit-setup.ts', ...unit.setupFiles],
          env: { ...unit.env, ROBONET_VIRTUAL_TIME: process.env['ROBONET_VIRTUAL_TIME'] ?? '1' },
          // Later files run the same code again, and the other processors are busy.
          execArgv: ['--no-flush-bytecode', '--min-semi-space-size=16', '--single-threaded-gc'],
          include: unitFiles,
          exclude: [...isolated, ...skipped],
          isolate: false,
        },
      },
      {
        test: {
          ...unit,
          experimental,
          name: 'unit-sim',
          include: simulatorFiles,
          exclude: [...isolated, ...skipped],
          isolate: false,
          maxWorkers: availableParallelism(),
          // Each concurrent simulation of whole agents has a process, which optimises the agent's code anew.
          maxConcurrency: Math.min(availableParallelism(), 4),
          sequence: { groupOrder: 2 },
          testTimeout: BACKGROUND_TIMEOUT_MS,
          hookTimeout: BACKGROUND_TIMEOUT_MS,
        },
      },
      { test: { ...unit, name: 'unit-isolated', include: isolated, exclude: skipped } },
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
          exclude: [journeys, recorders],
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
      { test: { ...lan, name: 'recorders', include: [recorders], maxWorkers: 1, sequence: { groupOrder: 5 } } },
      {
        test: {
          ...lan,
          name: 'images',
          include: ['test/images/**/*.test.ts'],
          fileParallelism: false,
          sequence: { groupOrder: 3 },
        },
      },
    ],
  },
});
