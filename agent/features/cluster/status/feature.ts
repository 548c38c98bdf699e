/** Status, events and diagnostics. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const status: Feature = {
  name: 'status',
  requires: ['discovery', 'hardware'],
  exports: [
    'documents.ts',
    'health/clocks.ts',
    'health/problems.ts',
    'quorum-text.ts',
    'read-status.ts',
    'status-command.ts',
    'health/verdict.ts',
  ],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  service: () => import('./service.ts'),
  background: true,
};
