/** What setting the time would do, and the operation's input. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EARLIEST_WALL } from '#core/time/majority.ts';
import type { Millis } from '#core/time/time.ts';
import { offsetText, sourceText, utcText } from './describe.ts';
import { refusal } from './errors.ts';
import type { TimeInput } from './kind.ts';

const LATEST_WALL = Date.UTC(2100, 0, 1);

interface Plan {
  readonly input: TimeInput;
  /** One step for each clock, worded to complete "Would …". */
  readonly steps: string[];
  /** A sentence for each node that does not respond. */
  readonly unreached: string[];
  /** A sentence for each node that gets its time elsewhere. */
  readonly synchronized: string[];
}

/** Plans how to set the nodes' clocks. `time` is the right time at the moment of the call. */
export async function planTime(api: ApiCaller, time: Millis): Promise<Plan> {
  const isPlausible = time >= EARLIEST_WALL && time < LATEST_WALL;
  if (!isPlausible) throw refusal(`${utcText(time)} cannot be the present time`);
  const calledAt = systemClock.mono();
  const nodes = await api.call('time.list', {});
  const now = time + systemClock.mono() - calledAt;
  const clocks: TimeInput['clocks'] = [];
  const steps: string[] = [];
  const unreached: string[] = [];
  const synchronized: string[] = [];
  for (const { node, aid, clock, error } of nodes) {
    if (clock === null) unreached.push(`${node} ${error ?? ''}`);
    else if (clock.source === 'server' || !clock.canBeSet)
      synchronized.push(`${node} gets its time from ${sourceText(clock)}, and is ${offsetText(clock.wall - now)}`);
    else {
      clocks.push({ node: aid, name: node, boot: clock.boot, bootedAt: Math.round(now - clock.uptimeMs) });
      steps.push(`set the clock of ${node}, which is ${offsetText(clock.wall - now)}, to ${utcText(now)}`);
    }
  }
  if (clocks.length === 0) throw refusal(`no clock can be set: ${[...unreached, ...synchronized].join('; ')}`);
  const leftOut = (text: string): string => `Left out: ${text}.`;
  return { input: { clocks }, steps, unreached: unreached.map(leftOut), synchronized: synchronized.map(leftOut) };
}
