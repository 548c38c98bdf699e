/** Signed agent releases. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { hasPendingUpdate } from './install/pending.ts';

export const update: Feature = {
  name: 'update',
  requires: [
    'alerts',
    'approvals',
    'changes',
    'holds',
    'members',
    'operations',
    'onboarding',
    'objects',
    'queries',
    'services',
    'status',
    'tasks',
    'workflows',
  ],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  requestText: () => import('./request-text.ts'),
  background: (platform, wake) => {
    const { stateDirectory, store } = platform;
    platform.health.loop('offering releases for network boot').runUntilDone(async () => {
      const onboarding = await platform.use('onboarding');
      onboarding.provideReleases(async () => (await import('./rollout/release-files.ts')).releaseFiles(platform));
    });
    const check = (): void => {
      if (store.local.list('approved/', { limit: 1 }).entries.length > 0) wake();
    };
    if (hasPendingUpdate(stateDirectory)) wake();
    check();
    return store.onChange('approved/', check);
  },
  remoteWire: ['release.offer?', 'release.read?'],
  wire: {
    'release.offer?': 'read',
    'release.read?': 'read',
    'turn.agent-push': 'work',
    'turn.agent-push.after': 'work',
  },
  backup: () => import('./backup.ts'),
};
