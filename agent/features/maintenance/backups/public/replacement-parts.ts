/** What the steps of a replacement share. */
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { ActionContext } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { RestoreRequest } from './restore.ts';

const STEP_MS_MAX = 5 * MINUTE;

export type Caller = ActionContext['api'];

/** The former node, with the `aid` and `fingerprint` of the new system. */
export interface Board extends NonNullable<OutputOf<Api['config.reflashed']>[number]['former']> {
  readonly aid: string;
  readonly fingerprint: string;
  readonly formerAid: string;
}

export interface Performer extends Pick<ActionContext, 'api' | 'callApproved' | 'progress'> {
  readonly signal: AbortSignal;
  readonly restoreSettings: () => Promise<unknown>;
  /** From a backup, to the board. Throws if a part fails. */
  readonly restore: (request: Pick<RestoreRequest, 'from' | 'app' | 'secret' | 'volume'>) => Promise<unknown>;
}

export async function until({ signal }: Performer, failure: string, isDone: () => Promise<boolean>): Promise<void> {
  const deadline = systemClock.mono() + STEP_MS_MAX;
  while (!(await isDone())) {
    if (systemClock.mono() > deadline)
      throw new Fault('RN-ACT-004', failure, { next: 'Check the node, and restore it again.' });
    await systemClock.sleep(SECOND, { signal });
  }
}
