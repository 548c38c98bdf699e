/** Settings for the mesh, for labels and for nodes, applied without a restart. */
import type { Feature } from '#agent/platform/feature.ts';
import { rememberBoards } from './boards.ts';
import { commands } from './commands.ts';

export const config: Feature = {
  name: 'config',
  requires: ['approvals', 'changes', 'members', 'operations', 'status', 'tasks'],
  borrowedNames: ['members.lend-keys'],
  commands: () => commands,
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  service: () => import('./service.ts'),
  background: (platform, wake) => {
    const { store, liveSettings } = platform;
    const check = (): void => {
      if (
        store.local.list('approved/', { limit: 1 }).entries.length > 0 ||
        Object.keys(liveSettings.overlay).length > 0
      )
        wake();
    };
    check();
    const stops = [store.onChange('approved/', check), rememberBoards(platform, wake)];
    return () => {
      for (const stop of stops) stop();
    };
  },
  backup: () => import('./backup.ts'),
};
