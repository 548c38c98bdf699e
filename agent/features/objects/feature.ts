/** Replicated, encrypted and versioned storage of files. */
import type { Feature } from '#agent/platform/feature.ts';

export const objects: Feature = {
  name: 'objects',
  requires: [],
  contract: () => import('./contract.ts'),
};
