/** The support bundle (docs/guides/troubleshooting.md#report-a-failure). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const support: Feature = {
  name: 'support',
  requires: ['logs', 'operations', 'secrets', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  service: () => import('./service.ts'),
  backup: 'it stores nothing',
};
