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

/** The fewest seeds that apply the whole catalogue: counting from 1, each that draws two new mishaps, or the last one. */
export function coveringSeeds(): readonly number[] {
  const missing = new Set(MISHAPS);
  const seeds: number[] = [];
  for (let seed = 1; missing.size > 0; seed += 1) {
    const added = drawMishaps(rngOf(seed)).filter((mishap) => missing.has(mishap));
    if (added.length < Math.min(2, missing.size)) continue;
    for (const mishap of added) missing.delete(mishap);
    seeds.push(seed);
  }
  return seeds;
}
