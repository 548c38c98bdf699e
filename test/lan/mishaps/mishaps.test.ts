/** `ROBONET_MISHAP_SEEDS=17` repeats one seed, and `1-200` runs a range. */
import { coveringSeeds } from './seeds.ts';
import { testMishaps } from './suite.ts';

function seedsOf(range: string): readonly number[] {
  const [first = 1, last = first] = range.split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

const range = process.env['ROBONET_MISHAP_SEEDS'];
testMishaps(range === undefined ? coveringSeeds() : seedsOf(range));
