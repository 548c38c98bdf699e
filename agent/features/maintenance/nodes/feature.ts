/** The life of a node after it has joined: `robonet node`, with its drain, retirement and removal. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const nodes: Feature = {
  name: 'nodes',
  requires: [
    'approvals',
    'changes',
    'config',
    'hardware',
    'identity',
    'members',
    'objects',
    'operations',
    'services',
    'status',
    'tasks',
    'volumes',
    'voters',
  ],
  borrowedNames: [
    'members.close',
    'members.forget',
    'members.leave',
    'tasks.drain',
    'tasks.make-remote',
    'tasks.mark-remote',
    'tasks.retire',
  ],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  background: true,
  wire: { 'drain.account': 'work', 'turn.drain': 'work', 'turn.undrain': 'work' },
  backup: 'a drain belongs to its machine',
};
