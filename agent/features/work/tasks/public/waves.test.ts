import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type RolloutPolicy, mayStartNextWave, parseShare, type Share, wavesOf } from './waves.ts';

const share = (text: string): Share => {
  const read = parseShare(text);
  if (read.kind === 'problem') throw new Error(read.problem);
  return read.value;
};
const rollout = (canary: string | null, batch: string | null, failedMax: string | null = null): RolloutPolicy => ({
  canary: canary === null ? null : share(canary),
  batch: batch === null ? null : share(batch),
  failedMax: failedMax === null ? null : share(failedMax),
});
const sizes = (count: number, how: RolloutPolicy): readonly number[] =>
  wavesOf(Array.from({ length: count }), how).map(({ length }) => length);

describe('waves (K-21)', () => {
  it.each([
    [10, null, null, [10]],
    [10, '1', null, [1, 9]],
    [10, '1', '4', [1, 4, 4, 1]],
    [10, '5%', '25%', [1, 3, 3, 3]],
    [2, '5', '1', [2]],
    [3, null, '0', [1, 1, 1]],
  ])('%i nodes, canary %s, batch %s: %o', (count, canary, batch, expected) => {
    expect(sizes(count, rollout(canary, batch))).toEqual(expected);
  });

  it('reach everybody once, whatever is asked for', async () => {
    const drawn = fc.option(fc.record({ count: fc.nat(100), isPercent: fc.boolean() }), { nil: null });
    await fc.assert(
      fc.property(fc.nat(300), drawn, drawn, (count, canary, batch) => {
        const nodes = Array.from({ length: count }, (_, at) => at);
        expect(wavesOf(nodes, { canary, batch, failedMax: null }).flat()).toEqual(nodes);
      }),
    );
  });

  it('end with the first canary that fails, and where more have failed than may', () => {
    expect(mayStartNextWave(1, 1, 10, rollout('2', null, '50%'))).toBe(false);
    expect(mayStartNextWave(5, 2, 10, rollout('2', null, '50%'))).toBe(true);
    expect(mayStartNextWave(6, 2, 10, rollout('2', null, '50%'))).toBe(false);
    expect(mayStartNextWave(1, 1, 10, rollout(null, '2'))).toBe(false);
    expect(mayStartNextWave(1, 3, 19, rollout(null, '2', '10%'))).toBe(true);
    expect(mayStartNextWave(2, 3, 19, rollout(null, '2', '10%'))).toBe(false);
  });

  it.each(['', '-1', '1.5', '101%', 'half', '3 %'])('"%s" is no number of nodes', (text) => {
    expect(parseShare(text).kind).toBe('problem');
  });
});
