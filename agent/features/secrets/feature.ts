/** Passwords and tokens, encrypted for the nodes that need them. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const secrets: Feature = {
  name: 'secrets',
  requires: ['approvals'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
};
