/** A shell on any node, and port forwarding from this computer. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const terminal: Feature = {
  name: 'terminal',
  requires: ['approvals', 'changes', 'services', 'status', 'tasks'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  backup: 'it stores nothing',
};
