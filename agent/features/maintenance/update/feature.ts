/** Signed agent releases. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { hasPendingUpdate } from './pending.ts';

export const update: Feature = {
  name: 'update',
  requires: ['approvals', 'operations', 'onboarding', 'queries', 'status', 'tasks'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  background: ({ stateDirectory }, wake) => {
    if (hasPendingUpdate(stateDirectory)) wake();
  },
  remoteWire: ['release.offer?', 'release.read?'],
  wire: {
    'release.offer?': 'read',
    'release.read?': 'read',
    'turn.agent-push': 'work',
    'turn.agent-push.after': 'work',
  },
  backup: 'its state belongs to the machines',
};
