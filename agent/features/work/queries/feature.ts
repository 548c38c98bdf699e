/** Read-only queries to many nodes. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const queries: Feature = {
  name: 'queries',
  requires: ['hardware', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  wire: { 'question?': 'read', question: 'work', 'ports.knock?': 'read' },
  wireActivities: { question: 'by-handler' },
  backup: 'it stores nothing',
};
