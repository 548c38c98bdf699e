import { expect, test } from 'vitest';
import { simulateService } from './scenario.ts';

test('the service scheduler keeps its invariants for 10,000 seeds', { timeout: 600_000 }, () => {
  for (let seed = 0; seed < 10_000; seed += 1) expect(() => simulateService(seed)).not.toThrow();
});
