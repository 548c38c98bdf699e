/** Creating, joining and leaving a mesh; invitations; trust. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const members: Feature = {
  name: 'members',
  requires: ['approvals', 'discovery', 'hardware', 'status', 'voters'],
  commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  backup: 'its state belongs to the machines',
};
