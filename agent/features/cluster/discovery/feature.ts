/** Advertising this node and finding others by mDNS. */
import type { Feature } from '#agent/platform/feature.ts';

export const discovery: Feature = {
  name: 'discovery',
  requires: ['hardware'],
  contract: () => import('./contract.ts'),
  service: () => import('./service.ts'),
  background: true,
  backup: 'it stores nothing',
};
