/** Catalogues of apps that the owner has added (docs/guides/catalogues.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const catalog: Feature = {
  name: 'catalog',
  requires: ['apps', 'changes', 'objects', 'services', 'status', 'volumes'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  undoable: [{ prefix: 'trusted/', what: 'catalogues', rules: () => import('./undo.ts') }],
  service: () => import('./service.ts'),
  background: ({ store }, wake) => {
    const check = (): void => {
      if (store.local.list('', { limit: 1 }).entries.length > 0) wake();
    };
    check();
    return store.onChange('', check);
  },
  backup: () => import('./backup.ts'),
};
