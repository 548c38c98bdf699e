/** The web page, served by `robonet ui` or by the nodes (docs/internals/ui.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { setupOffer } from '#agent/platform/host/setup-offer.ts';
import { commands } from './commands.ts';

export const ui: Feature = {
  name: 'ui',
  requires: [
    'access',
    'actions',
    'alerts',
    'approvals',
    'apps',
    'autoupdate',
    'backups',
    'board',
    'catalog',
    'changes',
    'config',
    'discovery',
    'disks',
    'forge',
    'holds',
    'identity',
    'images',
    'ingress',
    'language',
    'logs',
    'members',
    'nodes',
    'metrics',
    'objects',
    'onboarding',
    'operations',
    'plugins',
    'pools',
    's3',
    'secrets',
    'sentinel',
    'services',
    'state',
    'status',
    'support',
    'tasks',
    'update',
    'volumes',
    'voters',
    'workflows',
  ],
  commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  requestText: () => import('./request-text.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  service: () => import('./service.ts'),
  operationKinds: () => import('./pairing-steps.ts'),
  background: ({ store, stateDirectory }, wake) => {
    const check = (): void => {
      if (store.local.get('approved/page') !== undefined) wake();
    };
    if (setupOffer(stateDirectory) !== undefined) wake();
    check();
    return store.onChange('approved/page', check);
  },
  backup: () => import('./backup.ts'),
};
