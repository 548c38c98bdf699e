/** The replicated key-value store for users and their scripts. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const kv: Feature = {
  name: 'kv',
  requires: ['changes'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  background: ({ store }, wake) => {
    const check = (): void => {
      if (store.raw.local.list('kv/data/', { limit: 1 }).entries.length === 0) return;
      // The check decrypts values, so it must not run again for every write.
      unsubscribe();
      wake();
    };
    const unsubscribe = store.onChange('data/', check);
    check();
    return unsubscribe;
  },
  backup: () => import('./backup.ts'),
};
