/** What members and operators may do: verification, grants, operators and the policy. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const access: Feature = {
  name: 'access',
  requires: ['approvals', 'changes', 'members', 'operations', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  backup: 'its state belongs to the machines',
};
