/**
 * Interruptions that several features cause. Interruptions with the same text count as one waiting change in `status`.
 */
import type { Interruption } from './schemas.ts';

/** The `what` of each interruption of a whole node that its owner can cancel. */
export const NODE_INTERRUPTIONS = {
  reboot: 'the reboot',
  shutdown: 'the shutdown',
  serviceRestart: 'the restart of a system service',
  release: 'the update of roboNet',
  packages: 'the update of packages',
  network: 'the network change',
  disk: 'the switch to the new disk',
} as const;

/** The `what` of a release that the nodes install from a channel or a file. */
export const describeUpdate = (version: string): string => `the update to roboNet ${version}`;

export function interruptionByNewVersion(app: string): Interruption {
  return { what: `the update of ${app}`, app };
}

export function interruptionByMove(app: string): Interruption {
  return { what: `the move of ${app}`, app };
}

/** Describes the removal of a global app from a node that the app no longer selects. */
export function interruptionByRemoval(app: string): Interruption {
  return { what: `the removal of ${app}`, app };
}

export function interruptionByRestart(app: string): Interruption {
  return { what: `the restart of ${app}`, app };
}
