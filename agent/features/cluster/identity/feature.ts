/** Node keys, identity conflicts and bans. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const identity: Feature = {
  name: 'identity',
  requires: ['approvals', 'changes', 'discovery', 'members', 'status', 'voters'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  backup: 'its state belongs to the machines',
};
