/** Sandboxed plugins that add skills, queries and metrics. */
import { existsSync } from 'node:fs';
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const plugins: Feature = {
  name: 'plugins',
  requires: ['approvals', 'changes', 'queries', 'status', 'tasks'],
  commands,
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  panels: () => import('./panels.ts'),
  undoable: [
    { prefix: 'data/', what: 'plugin values', hasRoutineWrites: true },
    { prefix: 'trusted/', what: 'plugins' },
  ],
  service: () => import('./service.ts'),
  background: ({ store, config, directory }, wake) => {
    const check = (): void => {
      if (
        store.local.list('trusted/', { limit: 1 }).entries.length > 0 ||
        config.raw('scripts') === true ||
        existsSync(directory)
      )
        wake();
    };
    check();
    const subscriptions = [store.onChange('trusted/', check), config.onChange(check)];
    return () => subscriptions.forEach((unsubscribe) => unsubscribe());
  },
  backup: () => import('./backup.ts'),
};
