/** Encrypted backups of the object store and of volumes to a disk, by hand or on a schedule. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const backups: Feature = {
  name: 'backups',
  requires: ['approvals', 'objects', 's3', 'status', 'volumes', 'workflows'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  background: ({ store }, wake) => {
    const check = (): void => {
      if (store.local.list('', { limit: 1 }).entries.length > 0) wake();
    };
    check();
    return store.onChange('', check);
  },
};
