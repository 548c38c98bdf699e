/** Encrypted backups of the whole mesh to a disk or a remote target, by hand or on a schedule. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { ANY_NODE, SCHEDULES, secretOf, SERVICE_DEFINITIONS } from './model/keys.ts';
import type { BackedUpFiles } from '#agent/features/deploy/volumes/public/relocation.ts';

export const backups: Feature = {
  name: 'backups',
  requires: [
    'alerts',
    'approvals',
    'changes',
    'config',
    'disks',
    'holds',
    'images',
    'ingress',
    'members',
    'objects',
    'operations',
    's3',
    'secrets',
    'services',
    'status',
    'volumes',
    'voters',
    'workflows',
  ],
  commands,
  backup: () => import('./backup.ts'),
  failoverSecrets: ({ store }) =>
    store.local.list(SCHEDULES).entries.flatMap(({ value }) => {
      const { host, path } = value as { readonly host: string; readonly path: string };
      return host === ANY_NODE ? [secretOf(path)] : [];
    }),
  runsBackups: async ({ store, use }, node) => {
    for (const { value } of store.local.list(SCHEDULES).entries) {
      const { host, path } = value as { readonly host: string; readonly path: string };
      const runners = host === ANY_NODE ? (await use('secrets')).readers(secretOf(path)) : [host];
      if (runners.includes(node)) return true;
    }
    return false;
  },
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  undoable: [
    { prefix: 'trusted/results/', what: 'backup results', hasRoutineWrites: true, rules: () => import('./undo.ts') },
    { prefix: 'trusted/drills/', what: 'drill results', hasRoutineWrites: true },
    { prefix: 'trusted/restore', what: 'restore results', hasRoutineWrites: true },
  ],
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  // Services and stored files wake the feature too, because `status` reports data that has no backup.
  background: ({ node: { store }, api, use }, wake) => {
    const prefixes = ['backups/', SERVICE_DEFINITIONS, 'objects/', 'volumes/'];
    const isUsed = (prefix: string): boolean => store.local.list(prefix, { limit: 1 }).entries.length > 0;
    const fetch: BackedUpFiles = (path, signal) => api.stream('backups.fetch', { path, asArchive: true }, { signal });
    const check = (): void => {
      if (prefixes.some(isUsed)) wake();
      if (!isUsed('backups/') || !isUsed('volumes/')) return;
      // The platform reports a feature that did not start, and the next change tries again.
      use('volumes').then(
        (volumes) => volumes.provideBackups(fetch),
        () => undefined,
      );
    };
    check();
    const subscriptions = prefixes.map((prefix) => store.onChange(prefix, check));
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  },
};
