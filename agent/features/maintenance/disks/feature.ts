/** Lists, mounts and changes a node's data disk (docs/internals/disks.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { attachedDisks } from './attached.ts';
import { commands } from './commands.ts';

const CHECK_MS = 10_000;

export const disks: Feature = {
  name: 'disks',
  requires: ['approvals', 'changes', 'holds', 'objects', 'operations', 'status', 'volumes'],
  borrowedNames: ['objects.move'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  operationKinds: () => import('./operations.ts'),
  service: () => import('./service.ts'),
  background: ({ loop, dataDisk, stateDirectory }, wake) => {
    loop('looking for disks', { every: CHECK_MS, startNow: true }, () => {
      const devices = [...attachedDisks(stateDirectory).keys()];
      const hasOnlyCard = devices.every((device) => device.startsWith('/dev/mmcblk'));
      if (!hasOnlyCard || dataDisk.choice !== null || dataDisk.move !== null) wake();
    });
    return undefined;
  },
  backup: 'a disk belongs to one machine',
};
