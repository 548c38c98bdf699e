/** The command for files that a node has lost. The platform finds and reports them. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const state: Feature = {
  name: 'state',
  requires: ['changes'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  backup: 'its state belongs to the machines',
};
