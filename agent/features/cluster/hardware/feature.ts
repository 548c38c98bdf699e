/** Hardware facts, capabilities and health conditions. */
import type { Feature } from '#agent/platform/feature.ts';

export const hardware: Feature = {
  name: 'hardware',
  requires: [],
  exports: [
    'facts/background-report.ts',
    'facts/facts-root.ts',
    'facts/facts.ts',
    'facts/filesystems.ts',
    'facts/mounts.ts',
    'facts/network.ts',
    'facts/sensors.ts',
    'facts/storage.ts',
    'hardware-watch.ts',
    'hardware.ts',
  ],
  contract: () => import('./contract.ts'),
  service: () => import('./service.ts'),
  background: true,
};
