import { systemClock } from '#agent/platform/time/clock.ts';

/** An action's preview on this node, before approval is requested. */
export interface Ready {
  readonly can: boolean;
  readonly text: string;
}

/** Implements one action. Each method resolves with a message for the user or rejects with a fault. Success is reported only after it has been verified. */
export interface Performer {
  look(words: readonly string[]): Promise<Ready>;
  /** Performs the action with the arguments `words`. `from` is the member that made the request. */
  act(words: readonly string[], from: string): Promise<string>;
  /** Determines the result of an action that an earlier run of the agent started. */
  readonly after?: () => Promise<string>;
}

/** A delay that does not keep the process alive. */
export async function pause(ms: number): Promise<void> {
  await systemClock.sleep(ms, { ref: false });
}
