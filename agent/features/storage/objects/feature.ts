/** Replicated, encrypted and versioned storage of files. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { isStoreInUse, KEY_RECORD } from '#agent/lib/objects/usage.ts';

const FOR_BACKUPS = [
  'as-of.ts',
  'change-command.ts',
  'history.ts',
  'key-command.ts',
  'names.ts',
  'options.ts',
  'sync-folder.ts',
  'transfer.ts',
  'wording.ts',
  'engine/errors.ts',
  'engine/store-key.ts',
];

export const objects: Feature = {
  name: 'objects',
  requires: ['approvals', 'hardware'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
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
};
