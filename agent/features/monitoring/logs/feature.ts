/** The agents' logs, the timeline of events and the trace of a command, across nodes (docs/internals/monitoring.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const logs: Feature = {
  name: 'logs',
  requires: ['config', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  background: true,
  backup: 'it keeps only a history',
};
