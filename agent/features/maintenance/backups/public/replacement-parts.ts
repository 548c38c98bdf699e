/** What the steps of a replacement share. */
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { ActionContext } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';

const STEP_MS_MAX = 5 * MINUTE;

export type Caller = ActionContext['api'];

/** The former node, with the `aid` and `fingerprint` of the new system. */
export interface Board extends NonNullable<OutputOf<Api['config.reflashed']>[number]['former']> {
  readonly aid: string;
  readonly fingerprint: string;
  readonly formerAid: string;
}

/** The optional parts need the recovery key, which the page lacks. */
export interface Performer extends Pick<ActionContext, 'api' | 'callApproved' | 'progress'> {
  readonly signal: AbortSignal;
  readonly restoreSettings: () => Promise<unknown>;
  readonly restoreVolumes: (app: string, from: string) => Promise<unknown>;
  /** Its definition, volumes and host paths. */
  readonly restoreApp?: (app: string, from: string) => Promise<unknown>;
  /** Returns those that the backup lacks. */
  readonly restoreSecrets?: (names: readonly string[]) => Promise<readonly string[]>;
}

export async function until({ signal }: Performer, failure: string, isDone: () => Promise<boolean>): Promise<void> {
  const deadline = systemClock.mono() + STEP_MS_MAX;
  while (!(await isDone())) {
    if (systemClock.mono() > deadline)
      throw new Fault('RN-ACT-004', failure, { next: 'Check the node, and restore it again.' });
    await systemClock.sleep(SECOND, { signal });
  }
}
