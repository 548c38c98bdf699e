/** Worker pools, `map`, semaphores and barriers. */
import type { Feature } from '#agent/platform/feature.ts';

export const pools: Feature = {
  name: 'pools',
  requires: ['tasks'],
  exports: ['limits.ts'],
  contract: () => import('./contract.ts'),
};
