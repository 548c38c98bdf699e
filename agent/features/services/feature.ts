/** Long-running commands that the mesh places, checks, restarts and moves. */
import type { Feature } from '#agent/platform/feature.ts';

export const services: Feature = {
  name: 'services',
  requires: [],
  contract: () => import('./contract.ts'),
};
