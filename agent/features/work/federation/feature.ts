/** Requests between separate meshes. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const federation: Feature = {
  name: 'federation',
  requires: ['approvals', 'changes', 'status', 'tasks'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  background: true,
  wire: { 'site.drill': 'site' },
  backup: 'its state belongs to the machines',
};
