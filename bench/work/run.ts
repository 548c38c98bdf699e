/** How fast a node is chosen as the mesh grows. */
import { choose } from '#mesh/routing/choose.ts';
import type { NodeFacts } from '#mesh/routing/node-facts.ts';
import { parseTerms } from '#mesh/routing/terms.ts';
import { median } from '../statistics.ts';

/** One row of the results: what was measured, and its formatted value. */
export interface WorkRow {
  readonly what: string;
  readonly value: string;
}

const ROUNDS = 200;

/** Generates the facts of `count` nodes with varied hardware, skills and trust. */
function meshOf(count: number): readonly NodeFacts[] {
  return Array.from({ length: count }, (_, at) => ({
    aid: `rn1${String(at)}`,
    name: `node-${String(at)}`,
    self: at === 0,
    online: at % 20 !== 1,
    arch: at % 3 === 0 ? 'x64' : 'arm64',
    cores: 1 + (at % 16),
    memoryBytes: (1 + (at % 32)) * 2 ** 30,
    diskFreeBytes: 2 ** 33,
    gpu: at % 9 === 0,
    skills: at % 4 === 0 ? ['ai-inference'] : ['code-execution', `room=r${String(at % 50)}`],
    trust: (at % 100) / 100,
    trusted: at % 100 > 30,
    troubles: at % 11 === 0 ? [{ kind: 'hot', critical: false }] : [],
    busyPercent: null,
  }));
}

function milliseconds(times: number[], of: string): string {
  times.sort((a, b) => a - b);
  return `${median(times).toFixed(3)} ms${of}, 99 of 100 within ${(times[Math.floor(times.length * 0.99)] ?? 0).toFixed(2)} ms`;
}

export function runWork(): readonly WorkRow[] {
  const rows: WorkRow[] = [];
  const needs = parseTerms('cores=4,memory=2G,ai-inference');
  if (needs.kind === 'problem') throw new Error(needs.problem);
  for (const count of [100, 1_000, 10_000]) {
    const nodes = meshOf(count);
    const times = Array.from({ length: ROUNDS }, (_, round) => {
      const beganAt = performance.now();
      choose(nodes, { needs: needs.value, preferences: [], seed: String(round) });
      return performance.now() - beganAt;
    });
    rows.push({ what: `the best of ${String(count)} nodes`, value: milliseconds(times, '') });
  }
  return rows;
}
