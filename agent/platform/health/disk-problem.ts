/** The problem that `robonet status` shows for the disk of the state folder. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { DiskState } from '#mesh/driver/disk/disk-state.ts';
import type { Problem } from './health.ts';

const EFFECTS = {
  full: 'it does not lead the mesh if another voter can, and new files may not be saved',
  paused: 'it can be read, but takes no part in changes to the mesh',
  offline: 'it has left the network, and shows the mesh as it was',
} as const;

export function diskProblem(state: DiskState, folder: string): Problem | undefined {
  if (state.mode === 'ok') return undefined;
  const effect = EFFECTS[state.mode];
  if ('fault' in state && state.fault.code !== ERROR_CODE.diskFull)
    return {
      code: 'STATE_DISK_READ_ONLY',
      severity: 'critical',
      text: `the state disk is read-only or failing (${state.fault.message}): ${effect}`,
      next: 'Look for disk errors with `dmesg`. Remount the disk for writing, or reboot to repair it. The node then resumes by itself.',
    };
  return {
    code: 'STATE_DISK_FULL',
    severity: 'critical',
    text: `the state disk is full: ${effect}`,
    next: `Free space on the disk of ${folder}; \`df -h ${folder}\` must show less than 95 % used. The node then resumes by itself.`,
  };
}
