/** Whether an update is on trial or was rolled back, and so needs attention when the agent starts. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RETURNED_NAME, TRIAL_NAME } from '#provisioner/plan/gate.ts';

export function hasPendingUpdate(stateDirectory: string): boolean {
  return [TRIAL_NAME, RETURNED_NAME].some((name) => existsSync(join(stateDirectory, name)));
}
