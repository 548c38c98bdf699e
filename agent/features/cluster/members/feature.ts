/** Creating, joining and leaving a mesh; invitations; trust. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const members: Feature = {
  name: 'members',
  requires: ['approvals', 'discovery', 'hardware', 'operations', 'status', 'voters'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  backup: 'its state belongs to the machines',
};
