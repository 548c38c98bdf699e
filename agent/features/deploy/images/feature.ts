/** Container images, kept in the object store and loaded into Podman on the nodes that need them. */
import { existsSync } from 'node:fs';
import { resticSkills } from '#agent/features/deploy/volumes/public/support.ts';
import { containerSkills } from '#agent/platform/workloads/containers.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { MINUTE } from '#core/time/time.ts';
import { commands } from './commands.ts';

export const images: Feature = {
  name: 'images',
  requires: ['approvals', 'changes', 'secrets', 'objects', 'volumes', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  documents: () => import('./documents.ts'),
  undoable: [{ prefix: 'trusted/images/', what: 'images', hasRoutineWrites: true, rules: () => import('./undo.ts') }],
  service: () => import('./service.ts'),
  background: (platform, wake) => {
    const { store, directory } = platform;
    const announce = (): void =>
      platform.announce({ skills: [...containerSkills(platform.workloads.containers), ...resticSkills()] });
    const check = (): void => {
      if (store.local.list('trusted/images/', { limit: 1 }).entries.length > 0 || existsSync(directory)) wake();
    };
    announce();
    platform.loop('looking for Podman', { every: MINUTE }, announce);
    check();
    return store.onChange('trusted/images/', check);
  },
  backup: () => import('./backup.ts'),
};
