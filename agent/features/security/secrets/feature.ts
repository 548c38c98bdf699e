/** Passwords and tokens, encrypted for the nodes that need them. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const secrets: Feature = {
  name: 'secrets',
  requires: ['approvals', 'changes', 'status'],
  commands: () => commands,
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  // Start as soon as there is a secret, so that a node masks its secrets in logs even before their first use.
  background: ({ store, directory }, wake) => {
    const check = (): void => {
      if (store.local.list('approved/', { limit: 1 }).entries.length > 0) wake();
    };
    if (existsSync(join(directory, 'node.key'))) wake();
    check();
    return store.onChange('approved/', check);
  },
  backup: () => import('./backup.ts'),
};
