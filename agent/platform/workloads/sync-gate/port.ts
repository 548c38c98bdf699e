import { MINUTE } from '#core/time/time.ts';
import type { Port } from '../../machine/machine.ts';
import type { SyncGates } from './calls.ts';
import { LinuxSyncGates } from './linux.ts';

export const SYNC_GATES: Port<SyncGates> = {
  name: 'the sync gate',
  deadlines: { attach: 2 * MINUTE, isStopping: MINUTE, findFileBeside: 3 * MINUTE, removeKeptContainers: 3 * MINUTE },
  linux: ({ runDirectory }) => new LinuxSyncGates(runDirectory),
};
