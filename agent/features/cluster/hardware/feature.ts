/** Hardware facts, capabilities and health conditions. */
import type { Feature } from '#agent/platform/feature.ts';

export const hardware: Feature = {
  name: 'hardware',
  requires: [],
  contract: () => import('./contract.ts'),
  service: () => import('./service.ts'),
  background: true,
  backup: 'its state belongs to the machines',
};
