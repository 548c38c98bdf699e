/** The typed graph that sentences and schedules compile to. */
import type { Feature } from '#agent/platform/feature.ts';

export const plans: Feature = {
  name: 'plans',
  requires: ['actions', 'queries'],
  exports: ['conclusion.ts', 'findings.ts', 'print-conclusion.ts'],
};
