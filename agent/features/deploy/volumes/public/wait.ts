/** Why an app cannot take its next step yet. A wait is no failure, and does not count against the app's version. */
import { MINUTE } from '#core/time/time.ts';

/** By reason, the time after which a wait is overdue. */
export const WAIT_LIMITS_MS = {
  /** A record must be read or written with a quorum. */
  quorum: MINUTE,
  /** A former holder's lease must end, or this node's must return. */
  lease: 2 * MINUTE,
  /** A standby must report what it knows. */
  standby: MINUTE,
  /** The volumes are being moved, restored or imported. */
  busy: 30 * MINUTE,
  /** Another node holds the volumes. */
  holder: MINUTE,
  /** A program keeps a hold, or the weekly window is closed. The leader then takes the update back. */
  hold: 5 * MINUTE,
  shutdown: 5 * MINUTE,
  /** The app's containers are stopping. */
  stopping: 11 * MINUTE,
  /** An update has failed, and the earlier data and version must return. */
  rollback: 5 * MINUTE,
  /** An update has failed, and the owner must choose the data. */
  choice: 0,
} as const;

export type WaitReason = keyof typeof WAIT_LIMITS_MS;

export class Wait {
  readonly reason: WaitReason;
  /** The description for people. No decision depends on it. */
  readonly detail: string;

  constructor(reason: WaitReason, detail: string) {
    this.reason = reason;
    this.detail = detail;
  }
}
