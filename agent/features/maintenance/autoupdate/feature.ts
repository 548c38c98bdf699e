/** Unattended updates of apps and of the nodes' packages. Workflows start them on a schedule. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const autoupdate: Feature = {
  name: 'autoupdate',
  requires: [
    'actions',
    'alerts',
    'approvals',
    'board',
    'changes',
    'holds',
    'members',
    'operations',
    'images',
    'services',
    'status',
    'update',
    'workflows',
  ],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  requestText: () => import('./request-text.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  operationKinds: () => import('./operations.ts'),
  undoable: [{ prefix: 'trusted/apps/', what: 'update schedules' }],
  service: () => import('./service.ts'),
  wire: { 'turn.package-update': 'work', 'turn.package-update.after': 'work' },
  background: ({ store, state }, wake) => {
    if (state.file({ name: 'node-update.json', isCache: true }).isInUse) wake();
    const check = (): void => {
      if (store.local.list('', { limit: 1 }).entries.length > 0) wake();
    };
    check();
    return store.onChange('', check);
  },
  backup: () => import('./backup.ts'),
};
