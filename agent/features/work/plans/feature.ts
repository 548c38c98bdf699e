/** The typed graph that sentences and schedules compile to. */
import type { Feature } from '#agent/platform/feature.ts';

export const plans: Feature = {
  name: 'plans',
  requires: ['actions', 'queries'],
  exports: [
    'conclusion.ts',
    'findings.ts',
    'graph-schema.ts',
    'graph.ts',
    'limits.ts',
    'print-conclusion.ts',
    'select.ts',
    'timing.ts',
    'type-check.ts',
    'verbs.ts',
  ],
};
