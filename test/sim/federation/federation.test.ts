/** Many meshes at once; `npm run sim -- --world federation --nodes N --seed S` runs the same kind of world. */
import { expect, it } from 'vitest';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { runFederationWorld } from './world.ts';

it('F-6 whatever is cut, replaced or away meanwhile: each request comes to one end, and is done once', () => {
  let cuts = 0;
  let gateways = 0;
  let done = 0;
  for (const seed of ['1', '2', '3']) {
    const result = runFederationWorld(new KeyRegistry().port(), seed, 10, 25);
    expect(result.violations, `seed ${seed}`).toEqual([]);
    // Two lines each, and now and then one across: with four borders everybody hears of nearly everybody.
    expect(result.known).toBeGreaterThan(7);
    cuts += result.cuts;
    gateways += result.gateways;
    done += result.done;
  }
  expect(Math.min(cuts, gateways)).toBeGreaterThan(5);
  expect(done).toBeGreaterThan(40);
});
