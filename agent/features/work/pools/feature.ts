/** Worker pools, `map`, semaphores and barriers. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const pools: Feature = {
  name: 'pools',
  requires: ['approvals', 'changes', 'secrets', 'status', 'tasks'],
  commands: () => commands,
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  panels: () => import('./panels.ts'),
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  undoable: [{ prefix: 'trusted/deployments/', what: 'pool workers' }],
  service: () => import('./service.ts'),
  // Once pools are in use, every node is a candidate for coordinator and runs the workers that are deployed to it.
  background: ({ store }, wake) => {
    const check = (): void => {
      if (store.local.list('trusted/', { limit: 1 }).entries.length > 0) wake();
    };
    check();
    return store.onChange('trusted/', check);
  },
  backup: () => import('./backup.ts'),
};
