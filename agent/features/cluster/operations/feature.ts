/** Lists, follows and cancels long operations. The runner is part of the platform (docs/internals/operations.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

const INTENTS = 'trusted/intents/';

export const operations: Feature = {
  name: 'operations',
  requires: ['approvals', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  service: () => import('./service.ts'),
  operationKinds: () => import('./revocation.ts'),
  background: ({ store, state }, wake) => {
    const check = (): void => {
      if (store.local.list(INTENTS, { limit: 1 }).entries.length > 0) wake();
    };
    if (state.file({ name: 'own.json', isCache: true }).isInUse) wake();
    check();
    return store.onChange(INTENTS, check);
  },
  backup: 'an operation belongs to the mesh in which it was signed',
};
