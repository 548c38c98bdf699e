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
      if (store.raw.local.list('kv/data/', { limit: 1 }).entries.length > 0) wake();
    };
    check();
    return store.onChange('data/', check);
  },
  backup: () => import('./backup.ts'),
};
