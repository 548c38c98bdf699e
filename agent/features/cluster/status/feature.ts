/** Status, events and diagnostics. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const status: Feature = {
  name: 'status',
  requires: ['discovery', 'hardware'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./public/documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  requestText: () => import('./request-text.ts'),
  service: () => import('./service.ts'),
  background: true,
  backup: () => import('./backup.ts'),
};
