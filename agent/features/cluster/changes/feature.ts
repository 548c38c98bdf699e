/**
 * Plans the changes that features declare. The code with which each kind of client runs a change is in `public/`
 * (docs/internals/changes.md).
 */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const changes: Feature = {
  name: 'changes',
  requires: ['approvals', 'operations', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  service: () => import('./service.ts'),
  backup: 'it stores nothing',
};
