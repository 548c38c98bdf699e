/** How a node without a time server follows the other nodes' clocks (docs/internals/network-and-time.md#time). Pure. */
import type { Millis } from '#core/time/time.ts';
import { TIME_LIMITS as LIMITS } from './limits.ts';
import type { Source } from './schemas.ts';

export interface Witness {
  /** The other node's time minus this node's time. */
  readonly offsetMs: Millis;
  readonly source: Source;
  readonly isVoter: boolean;
}

export interface Comparison {
  readonly own: Source;
  readonly witnesses: readonly Witness[];
  /** The number of other nodes whose clocks could be read, including those that are offline. */
  readonly peers: number;
}

/**
 * Returns the step to add to this clock, which may be 0. Undefined if the other clocks neither confirm it nor outvote
 * it.
 */
export function correctionOf(comparison: Comparison): Millis | undefined {
  return majorityStep(comparison) ?? loneStep(comparison) ?? driftStep(comparison);
}

/**
 * Returns the step to a time that a majority of the clocks, and at least two, have reached. The step therefore never
 * passes the last right clock.
 */
function majorityStep({ own, witnesses }: Comparison): Millis | undefined {
  // A clock that stood still while its node was off is no evidence against a later clock.
  const votes = [own, ...witnesses.map(({ source }) => source)].filter((source) => source !== 'none').length;
  const needed = Math.max(2, Math.floor(votes / 2) + 1);
  const reachedBy = (some: readonly Witness[], sign: 1 | -1): Millis | undefined => {
    const distance = some.map(({ offsetMs }) => sign * offsetMs).sort((a, b) => b - a)[needed - 1] ?? 0;
    return distance > LIMITS.toleranceMs ? sign * distance : undefined;
  };
  const steady = witnesses.filter(({ source }) => source !== 'jumped');
  // Nodes that were off together agree with each other, and are all behind.
  const sure = own === 'jumped' ? steady : steady.filter(({ source }) => source === 'server' || source === 'admin');
  return reachedBy(steady, 1) ?? reachedBy(sure, -1);
}

/**
 * Returns the step forward to the only other node's clock, if nothing has confirmed this clock since its boot. This
 * applies only in a mesh of two: in a larger mesh, following one node could give a wrong clock a majority.
 */
function loneStep({ own, witnesses: [witness], peers }: Comparison): Millis | undefined {
  if (witness === undefined || peers !== 1 || witness.source === 'jumped') return undefined;
  const { offsetMs, source, isVoter } = witness;
  const isSure = source === 'server' || source === 'admin';
  const isOpenToIt = own === 'none' || (own === 'battery' && (isSure || isVoter));
  const isPlausible = offsetMs > LIMITS.toleranceMs && (isSure || offsetMs <= LIMITS.loneStepMs);
  return isOpenToIt && isPlausible ? offsetMs : undefined;
}

/** Returns a small step towards the median of the clocks that agree with this clock. Undefined if too few agree. */
function driftStep({ witnesses, peers }: Comparison): Millis | undefined {
  const agreeing = witnesses.filter(({ offsetMs }) => Math.abs(offsetMs) <= LIMITS.toleranceMs);
  if (agreeing.length === 0 || 2 * agreeing.length < peers) return undefined;
  // Of two clocks, the clock with a time server counts, or else the later clock.
  const isBesideServer = agreeing.length === 1 && agreeing[0]?.source === 'server';
  const offsets = [...agreeing.map(({ offsetMs }) => offsetMs), ...(isBesideServer ? [] : [0])];
  const median = offsets.sort((a, b) => a - b)[Math.floor(offsets.length / 2)] ?? 0;
  return Math.abs(median) < LIMITS.driftMsMin ? 0 : Math.sign(median) * LIMITS.driftStepMs;
}
