/** Names, a proxy and floating addresses for services (docs/internals/ingress.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const ingress: Feature = {
  name: 'ingress',
  requires: ['approvals', 'changes', 'secrets', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  requestText: () => import('./request-text.ts'),
  undoable: [{ prefix: 'trusted/names/', what: 'names' }],
  service: () => import('./service.ts'),
  // The services feature starts this feature once a service is published.
  background: ({ store, config }, wake) => {
    const check = (): void => {
      if (store.local.list('', { limit: 1 }).entries.length > 0 || config.raw('dns') === true) wake();
    };
    check();
    const subscriptions = [store.onChange('', check), config.onChange(check)];
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  },
  backup: () => import('./backup.ts'),
};
