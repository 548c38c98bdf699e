/** Schedules. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const workflows: Feature = {
  name: 'workflows',
  requires: ['actions', 'approvals', 'plans', 'queries'],
  exports: ['schedule-command.ts', 'schedule.ts'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  background: ({ stateDirectory }, wake) => {
    if ((statSync(join(stateDirectory, 'schedules'), { throwIfNoEntry: false })?.size ?? 0) > 0) wake();
  },
};
