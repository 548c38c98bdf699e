/** How a node without a time server follows the others (docs/internals/network-and-time.md#time). Pure. */
import type { Millis } from '#core/time/time.ts';
import { TIME_LIMITS as LIMITS } from './limits.ts';
import type { Source } from './schemas.ts';

export interface Witness {
  /** Positive if it is ahead of this node. */
  readonly offsetMs: Millis;
  readonly source: Source;
  readonly isVoter: boolean;
}

export interface Comparison {
  readonly own: Source;
  readonly witnesses: readonly Witness[];
  /** The other members that could be asked, also those that are offline. */
  readonly peers: number;
}

/** The step to make, which may be 0. Undefined if the others neither confirm this clock nor outvote it. */
export function correctionOf(comparison: Comparison): Millis | undefined {
  return majorityStep(comparison) ?? loneStep(comparison) ?? driftStep(comparison);
}

/** Goes only as far as a majority, and at least two nodes, have gone. So it never passes the last right clock. */
function majorityStep({ own, witnesses }: Comparison): Millis | undefined {
  // A clock that stood still while its node was off is no evidence against a later one.
  const votes = [own, ...witnesses.map(({ source }) => source)].filter((source) => source !== 'none').length;
  const needed = Math.max(2, Math.floor(votes / 2) + 1);
  const reachedBy = (some: readonly Witness[], sign: 1 | -1): Millis | undefined => {
    const distance = some.map(({ offsetMs }) => sign * offsetMs).sort((a, b) => b - a)[needed - 1] ?? 0;
    return distance > LIMITS.toleranceMs ? sign * distance : undefined;
  };
  const steady = witnesses.filter(({ source }) => source !== 'jumped');
  // Boards that were off together agree with each other, and are all behind.
  const sure = own === 'jumped' ? steady : steady.filter(({ source }) => source === 'server' || source === 'admin');
  return reachedBy(steady, 1) ?? reachedBy(sure, -1);
}

/**
 * Only in a mesh of two, and only for a clock that nothing has confirmed since its boot. In a larger mesh, the node that
 * followed would give a wrong one its majority.
 */
function loneStep({ own, witnesses: [witness], peers }: Comparison): Millis | undefined {
  if (witness === undefined || peers !== 1 || witness.source === 'jumped') return undefined;
  const { offsetMs, source, isVoter } = witness;
  const isSure = source === 'server' || source === 'admin';
  const isOpenToIt = own === 'none' || (own === 'battery' && (isSure || isVoter));
  const isPlausible = offsetMs > LIMITS.toleranceMs && (isSure || offsetMs <= LIMITS.loneStepMs);
  return isOpenToIt && isPlausible ? offsetMs : undefined;
}

/** Towards the median of the clocks that agree with this one. */
function driftStep({ witnesses, peers }: Comparison): Millis | undefined {
  const agreeing = witnesses.filter(({ offsetMs }) => Math.abs(offsetMs) <= LIMITS.toleranceMs);
  if (agreeing.length === 0 || 2 * agreeing.length < peers) return undefined;
  // Of two clocks, the one with a time server counts, or else the later one.
  const isBesideServer = agreeing.length === 1 && agreeing[0]?.source === 'server';
  const offsets = [...agreeing.map(({ offsetMs }) => offsetMs), ...(isBesideServer ? [] : [0])];
  const median = offsets.sort((a, b) => a - b)[Math.floor(offsets.length / 2)] ?? 0;
  return Math.abs(median) < LIMITS.driftMsMin ? 0 : Math.sign(median) * LIMITS.driftStepMs;
}
