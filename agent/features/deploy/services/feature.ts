/** Long-running commands that the mesh places, checks, restarts and moves. */
import { existsSync } from 'node:fs';
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const services: Feature = {
  name: 'services',
  requires: ['approvals', 'secrets', 'images', 'ingress', 'volumes', 'status', 'logs'],
  commands: () => commands,
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  undoable: [
    {
      prefix: 'trusted/placements/',
      what: 'warnings about data left behind',
      hasRoutineWrites: true,
      isPartial: true,
      rules: () => import('./undo-dismissal.ts'),
    },
  ],
  service: () => import('./service.ts'),
  background: ({ store, directory }, wake) => {
    const check = (): void => {
      if (store.local.list('trusted/definitions/', { limit: 1 }).entries.length > 0 || existsSync(directory)) wake();
    };
    check();
    return store.onChange('trusted/definitions/', check);
  },
  backup: () => import('./backup.ts'),
};
