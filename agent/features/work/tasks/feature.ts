/** Running commands on nodes. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const tasks: Feature = {
  name: 'tasks',
  requires: ['approvals', 'changes', 'images', 'objects', 'secrets', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  service: () => import('./service.ts'),
  background: true,
  wireActivities: { 'task.start': 'by-handler' },
  wire: {
    'task.busy?': 'read',
    'task.start': 'work',
    'task.read?': 'read',
    'task.write': 'work',
    'task.cancel': 'work',
    'task.dismiss': 'work',
    'task.copy': 'work',
  },
  backup: 'tasks are short-lived, and their grants belong to the machines',
};
