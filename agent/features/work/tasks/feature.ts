/** Running commands on nodes, and draining a node. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const tasks: Feature = {
  name: 'tasks',
  requires: ['approvals', 'changes', 'images', 'members', 'objects', 'operations', 'secrets', 'status', 'voters'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  operationKinds: () => import('./retirement-steps.ts'),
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
    'drain.account': 'work',
    'turn.drain': 'work',
    'turn.undrain': 'work',
  },
  backup: 'tasks are short-lived, and their grants belong to the machines',
};
