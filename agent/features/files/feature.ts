/** File transfer between nodes. */
import type { Feature } from '#agent/platform/feature.ts';

export const files: Feature = {
  name: 'files',
  requires: [],
  exports: ['arrivals.ts', 'limits.ts', 'transfers.ts'],
  contract: () => import('./contract.ts'),
  service: () => import('./service.ts'),
  wire: { 'file.read': 'work', 'file.digest': 'work', 'file.bring': 'work', 'folder.list': 'work' },
};
