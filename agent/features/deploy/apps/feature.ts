/** The apps feature, which deploys Compose files as services. It runs only in the command line. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const apps: Feature = {
  name: 'apps',
  requires: [
    'holds',
    'operations',
    'approvals',
    'changes',
    'secrets',
    'images',
    'ingress',
    'volumes',
    'status',
    'services',
  ],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  backup: 'an app is a service',
};
