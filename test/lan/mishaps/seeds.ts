/** Which mishaps a seed stands for. */
import { type Rng, createRng } from '#core/random/random.ts';
import { MISHAPS, type Mishap, pick } from './catalogue.ts';

export function rngOf(seed: number): Rng {
  return createRng(`mishaps/${seed}`);
}

/** Two different mishaps. They are a seed's first draws. */
export function drawMishaps(rng: Rng): readonly Mishap[] {
  const first = pick(rng, MISHAPS);
  const others = MISHAPS.filter((mishap) => mishap !== first);
  return [first, pick(rng, others)];
}

/** Counting from 1, each seed that draws a mishap that no earlier one has drawn. Together they apply the whole catalogue. */
export function coveringSeeds(): readonly number[] {
  const missing = new Set(MISHAPS);
  const seeds: number[] = [];
  for (let seed = 1; missing.size > 0; seed += 1) {
    const added = drawMishaps(rngOf(seed)).filter((mishap) => missing.has(mishap));
    for (const mishap of added) missing.delete(mishap);
    if (added.length > 0) seeds.push(seed);
  }
  return seeds;
}
