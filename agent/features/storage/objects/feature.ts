/** Replicated, encrypted and versioned storage of files. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { isStoreInUse, KEY_RECORD } from './public/usage.ts';

export const objects: Feature = {
  name: 'objects',
  requires: ['approvals', 'changes', 'hardware', 'status'],
  commands: () => commands,
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  panels: () => import('./panels.ts'),
  background: ({ store, node }, wake) => {
    const check = (): void => {
      if (isStoreInUse(node)) wake();
    };
    check();
    return store.onChange(KEY_RECORD, check);
  },
  backup: () => import('./backup.ts'),
};
