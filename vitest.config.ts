/**
 * `unit` is beside the sources, `bin` tests the built executables, and `images` boots whole images. The `lan*` projects run inside
 * `scripts/lab-shell.ts`: `lan-journeys` is part of `npm test`, and the others hold the use cases.
 */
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
  'whole-restore',
  'upgrade-apps',
  'mishaps/mishaps',
  'updates',
  'docker-parity/docker-parity',
  'household-apps',
  'growing',
  'two-nodes',
  'interrupted-containers',
  'phone',
  'feature-upgrade',
  'volumes',
  'volume-disks',
  'undo',
  'home-apps',
  'containers',
].map((name) => `test/lan/${name}.test.ts`);
const ordered = [...heavy, ...quiet];
const journeys = 'test/lan/journeys/*.test.ts';
const lan = { globalSetup: ['test/lan/global-setup.ts'], testTimeout: 180_000, hookTimeout: 180_000 };

const lansAtOnce = Number(process.env['ROBONET_LANS'] ?? 2);

const SLOW = [
  /\/test\/(?:sim\/)?[^/]+$|\.long\.test\.ts$/,
  /\/journeys\/(?:installation|provisioning|workloads)/,
  /\/lan\/(?:voice|workflows|storage|services|vpn|npm-upgrade)/,
];

/** Without a cache, vitest starts the largest files first, and a slow one that starts last leaves a processor idle. */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const group = ({ project }: TestSpecification): number => project.config.sequence.groupOrder;
    const place = ({ moduleId }: TestSpecification): number => {
      const listed = ordered.findIndex((path) => moduleId.endsWith(path));
      return listed >= 0 ? listed : ordered.length + Number(!SLOW.some((slow) => slow.test(moduleId)));
    };
    return (await super.sort(files)).sort((a, b) => group(a) - group(b) || place(a) - place(b));
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: SlowFirst },
    projects: [
      {
        test: {
          name: 'unit',
          // Tests of `provision --found` must not touch the developer's own operator key.
          env: { ROBONET_OPERATOR_KEY: 'node_modules/.cache/test-operator.key' },
          include: [
            '{core,mesh,provisioner,agent,scripts,bench}/**/*.test.ts',
            'test/*.test.ts',
            'test/sim/**/*.test.ts',
          ],
          // These only end a test that hangs. Three workers on two slow cores need up to a minute for some.
          testTimeout: 180_000,
          hookTimeout: 180_000,
          expect: { poll: { timeout: 30_000 } },
          // Many tests wait for agents' timers, so one worker for each processor would leave it idle.
          maxWorkers: availableParallelism() + 1,
        },
      },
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
