/** Control by speech or with one switch. */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';
import { announceSkills } from './engines/offer.ts';

export const voice: Feature = {
  name: 'voice',
  requires: ['actions', 'alerts', 'approvals', 'changes', 'language', 'status', 'workflows'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  panels: () => import('./panels.ts'),
  background: (platform) => {
    announceSkills(platform);
    return platform.config.onChange(() => announceSkills(platform));
  },
  undoable: [{ prefix: 'users/', what: 'voice settings' }],
  service: () => import('./service.ts'),
  backup: () => import('./backup.ts'),
};
