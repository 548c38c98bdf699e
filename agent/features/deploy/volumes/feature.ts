/** Folders that follow their service to another node. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { REPLICATION_SKILL } from './public/support.ts';
import { findOldFolders } from './storage/old-folders.ts';

const SUPPORT_CHECK_MS = 60_000;
const SETS = 'trusted/sets/';

export const volumes: Feature = {
  name: 'volumes',
  requires: ['approvals', 'changes', 'hardware', 'holds', 'operations', 'status', 'voters'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  requestText: () => import('./request-text.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  operationKinds: () => import('./takeover/takeover-steps.ts'),
  undoable: [
    {
      prefix: 'trusted/sets/',
      what: 'warnings about lost changes',
      hasRoutineWrites: true,
      isPartial: true,
      rules: () => import('./undo/undo-dismissal.ts'),
    },
  ],
  service: () => import('./service.ts'),
  background: (platform, wake) => {
    const { store, state, workloads } = platform;
    const announce = async (): Promise<void> => {
      const { volumeDisk } = await import('./disk/port.ts');
      const canReplicate = platform.machine.use(volumeDisk).missingSupport() === null && workloads.refusal() === null;
      platform.announce({ skills: canReplicate ? [REPLICATION_SKILL] : [] });
    };
    const check = (): void => {
      if (
        store.local.list(SETS, { limit: 1 }).entries.length > 0 ||
        state.file({ name: 'location.json', isCache: true }).isInUse
      )
        wake();
    };
    platform.loop(
      'looking for btrfs',
      {
        every: SUPPORT_CHECK_MS,
        startNow: true,
        wakeOn: [(again) => platform.liveSettings.onChange(/^tasks$/, again)],
      },
      announce,
    );
    platform.loop('looking for old volumes', { every: SUPPORT_CHECK_MS, startNow: true }, async () => {
      if ((await findOldFolders(platform)).length > 0) wake();
    });
    check();
    return store.onChange(SETS, check);
  },
  backup: () => import('./backup.ts'),
};
