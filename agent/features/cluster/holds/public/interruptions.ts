/**
 * Interruptions that several features cause. Interruptions with the same text count as one waiting change in `status`.
 */
import type { Interruption } from './schemas.ts';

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
