/** High-risk commands: approval, policy and audit. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const approvals: Feature = {
  name: 'approvals',
  requires: ['status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  requestText: () => import('./request-text.ts'),
  service: () => import('./service.ts'),
  wire: { 'turn.drill': 'work' },
  backup: () => import('./backup.ts'),
};
