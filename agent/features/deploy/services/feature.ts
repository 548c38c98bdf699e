/** Long-running commands that the mesh places, checks, restarts and moves. */
import { existsSync } from 'node:fs';
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { VOLUME_RECORDS } from '#agent/features/deploy/volumes/public/support.ts';
import { REMOTE_KEYS } from '#mesh/admission/remote.ts';

export const services: Feature = {
  name: 'services',
  requires: [
    'approvals',
    'changes',
    'config',
    'secrets',
    'images',
    'ingress',
    'volumes',
    'hardware',
    'holds',
    'status',
    'logs',
    'members',
    'onboarding',
    'operations',
  ],
  commands: () => commands,
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  undoable: [
    {
      prefix: 'trusted/placements/',
      what: 'pins, stops and dismissed warnings of apps',
      hasRoutineWrites: true,
      isPartial: true,
      rules: () => import('./records/undo-dismissal.ts'),
    },
  ],
  operationKinds: () => import('./operations.ts'),
  appsFor: async (platform, node) => (await import('./cluster/remote-apps.ts')).appsFor(platform, node),
  service: () => import('./service.ts'),
  background: ({ store, directory }, wake) => {
    // This feature also places the volumes that have no service, and prepares confirmed nodes.
    const prefixes = [
      'services/trusted/definitions/',
      VOLUME_RECORDS,
      'services/approved/confirmed/',
      'onboarding/nodes/',
      REMOTE_KEYS,
    ];
    const check = (): void => {
      const hasRecords = prefixes.some((prefix) => store.raw.local.list(prefix, { limit: 1 }).entries.length > 0);
      if (hasRecords || existsSync(directory)) wake();
    };
    check();
    const subscriptions = prefixes.map((prefix) => store.raw.onChange(prefix, check));
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  },
  backup: () => import('./backup.ts'),
};
