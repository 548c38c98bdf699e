import type { Advice } from '#core/errors/advice.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';

/** The description of a fault code. */
export interface FaultEntry extends Advice {
  /** The fault's title: one lower-case line without specifics, such as "the host key has changed". */
  readonly title: string;
  /** The usual causes of the fault, which `robonet explain` prints. */
  readonly why: string;
  /** What the failed command changed, and what it left unchanged. */
  readonly effect: string;
  /** Set if `effect` says that nothing was done. A command whose earlier steps succeeded then limits that claim to the failed step. */
  readonly changedNothing?: boolean;
  readonly retry: 'never' | 'later' | 'now';
  readonly exit: ExitCode;
}

export const NOTHING_CHANGED = { effect: 'Nothing was changed.', changedNothing: true } as const;
