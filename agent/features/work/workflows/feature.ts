/** Workflows, and the schedules that sentences create. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const workflows: Feature = {
  name: 'workflows',
  requires: [
    'actions',
    'alerts',
    'approvals',
    'changes',
    'federation',
    'objects',
    'operations',
    'pools',
    'queries',
    'secrets',
    'services',
    'tasks',
  ],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  requestText: () => import('./request-text.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  undoable: [
    {
      prefix: 'trusted/status/',
      what: 'notifications of schedules',
      hasRoutineWrites: true,
      isPartial: true,
      rules: () => import('./undo-dismissal.ts'),
    },
  ],
  service: () => import('./service.ts'),
  background: ({ store, stateDirectory, state }, wake) => {
    const prefixes = ['trusted/saved/', 'trusted/active/'];
    const check = (): void => {
      if (prefixes.some((prefix) => store.local.list(prefix, { limit: 1 }).entries.length > 0)) wake();
    };
    const file = state.file({ name: 'schedules', path: join(stateDirectory, 'schedules') });
    const size = statSync(file.path, { throwIfNoEntry: false })?.size;
    if (size === undefined ? file.isExpected : size > 0) wake();
    check();
    const subscriptions = prefixes.map((prefix) => store.onChange(prefix, check));
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  },
  backup: () => import('./backup.ts'),
};
