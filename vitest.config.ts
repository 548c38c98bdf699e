/**
 * `unit` is beside the sources, `bin` tests the built executables, and `images` boots whole images. The `lan*` projects run inside
 * `scripts/lab-shell.ts`: `lan-journeys` is part of `npm test`, `lan` holds the use cases, and `lan-alone` those that need both processors.
 */
import { defineConfig } from 'vitest/config';

const alone = ['hostile-load', 'lab/lab', 'mesh-11', 'phys-02', 'phys-04', 'start'].map((name) => `test/lan/${name}.test.ts`);
const journeys = 'test/lan/journeys/*.test.ts';
const lan = { globalSetup: ['test/lan/global-setup.ts'], testTimeout: 180_000, hookTimeout: 180_000 };

export default defineConfig({
  test: {
    projects: [
      {
        test: {
          name: 'unit',
          // Tests of `provision --found` must not touch the developer's own operator key.
          env: { ROBONET_OPERATOR_KEY: 'node_modules/.cache/test-operator.key' },
          include: ['{core,mesh,provisioner,agent,scripts,bench}/**/*.test.ts', 'test/*.test.ts', 'test/sim/**/*.test.ts'],
          testTimeout: 60_000,
          hookTimeout: 60_000,
          expect: { poll: { timeout: 30_000 } },
          // Every processor: the default leaves one of them free, which on two is half of the machine.
          maxWorkers: '100%',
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
        test: { ...lan, name: 'lan', include: ['test/lan/**/*.test.ts'], exclude: [...alone, journeys], maxWorkers: 2, sequence: { groupOrder: 1 } },
      },
      {
        test: { ...lan, name: 'lan-journeys', include: [journeys], maxWorkers: 2, sequence: { groupOrder: 1 } },
      },
      {
        test: { ...lan, name: 'images', include: ['test/images/**/*.test.ts'], fileParallelism: false, sequence: { groupOrder: 3 } },
      },
      {
        test: { ...lan, name: 'lan-alone', include: alone, fileParallelism: false, sequence: { groupOrder: 2 } },
      },
    ],
  },
});
