/** `node test/sim/objects/run.ts [COUNT] [FIRST]` runs many seeds, and prints what happened in them. */
import { simulate } from './scenario.ts';

const [count = 10_000, first = 0] = process.argv.slice(2).map(Number);
const totals: Record<string, number> = { seeds: count, failed: 0 };
for (let seed = first; seed < first + count; seed += 1) {
  const counts = await simulate(seed).catch((error: unknown) => {
    process.stdout.write(`${String(error)}\n`);
    process.exitCode = 1;
    return new Map([['failed', 1]]);
  });
  for (const [name, value] of counts) totals[name] = (totals[name] ?? 0) + value;
}
process.stdout.write(`${JSON.stringify(totals)}\n`);
