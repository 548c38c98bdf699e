/** What setting the time would do, and the operation's input. The command, the page and the API share it. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EARLIEST_WALL } from '#core/time/majority.ts';
import type { Millis } from '#core/time/time.ts';
import { offsetText, sourceText, utcText } from './describe.ts';
import { refusal } from './errors.ts';
import type { TimeInput } from './kind.ts';

const LATEST_WALL = Date.UTC(2100, 0, 1);

export interface Plan {
  readonly input: TimeInput;
  /** Each completes "Would …". */
  readonly steps: string[];
  /** A sentence for each node that is left out. */
  readonly skipped: string[];
}

/** `time` is the right time at the moment of the call. */
export async function planTime(api: ApiCaller, time: Millis): Promise<Plan> {
  const isPlausible = time >= EARLIEST_WALL && time < LATEST_WALL;
  if (!isPlausible) throw refusal(`${utcText(time)} cannot be the present time`);
  const calledAt = systemClock.mono();
  const nodes = await api.call('time.list', {});
  const now = time + systemClock.mono() - calledAt;
  const clocks: TimeInput['clocks'] = [];
  const steps: string[] = [];
  const obstacles: string[] = [];
  for (const { node, aid, clock, error } of nodes) {
    if (clock === null) obstacles.push(`${node} ${error ?? ''}`);
    else if (clock.source === 'server' || !clock.canBeSet)
      obstacles.push(`${node} gets its time from ${sourceText(clock)}, and is ${offsetText(clock.wall - now)}`);
    else {
      clocks.push({ node: aid, name: node, boot: clock.boot, bootedAt: Math.round(now - clock.uptimeMs) });
      steps.push(`set the clock of ${node}, which is ${offsetText(clock.wall - now)}, to ${utcText(now)}`);
    }
  }
  if (clocks.length === 0) throw refusal(`no clock can be set: ${obstacles.join('; ')}`);
  return { input: { clocks }, steps, skipped: obstacles.map((text) => `Left out: ${text}.`) };
}

/** The operation's result is a text if it could not confirm every clock. */
export function doneText({ input }: Plan, result: unknown): string {
  if (typeof result === 'string') throw refusal(result);
  return `Set the time on ${input.clocks.map(({ name }) => name).join(', ')}.`;
}
