/** Hardware facts, capabilities and health conditions. */
import type { Feature } from '#agent/platform/feature.ts';

export const hardware: Feature = {
  name: 'hardware',
  requires: [],
  exports: ['hardware-watch.ts', 'hardware.ts'],
  contract: () => import('./contract.ts'),
  service: () => import('./service.ts'),
  background: true,
};
