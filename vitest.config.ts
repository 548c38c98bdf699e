/**
 * `unit` is beside the sources, `bin` tests the built executables, and `images` boots whole images. The `lan*` projects run inside
 * `scripts/lab-shell.ts`: `lan-journeys` is part of `npm test`, `lan` holds the use cases, and `lan-quiet` those that need an unloaded machine.
 */
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const quiet = [
  'first-minute',
  'hostile-load',
  'lab/lab',
  'malformed-connections',
  'scanning',
  'bulk-provisioning',
  'start',
].map((name) => `test/lan/${name}.test.ts`);
const journeys = 'test/lan/journeys/*.test.ts';
const lan = { globalSetup: ['test/lan/global-setup.ts'], testTimeout: 180_000, hookTimeout: 180_000 };

const lansAtOnce = Number(process.env['ROBONET_LANS'] ?? 2);

const SLOW = [
  /\/test\/(?:sim\/)?[^/]+$|\.long\.test\.ts$/,
  /\/journeys\/(?:installation|provisioning|workloads)/,
  /\/lan\/(?:mishaps|docker-parity|interrupted-containers|two-nodes|growing|household-apps|upgrade-apps|volume|phone)/,
  /\/lan\/(?:whole-restore|updates|feature-upgrade|voice|workflows|first-minute|hostile-load|bulk-provisioning)/,
];

/** Without a cache, vitest starts the largest files first, and a slow one that starts last leaves a processor idle. */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId, project }: TestSpecification): number =>
      2 * project.config.sequence.groupOrder + Number(!SLOW.some((slow) => slow.test(moduleId)));
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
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
          fileParallelism: false,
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
        test: { ...lan, name: 'lan-quiet', include: quiet, maxWorkers: 2, sequence: { groupOrder: 2 } },
      },
    ],
  },
});
