import { expect, test } from 'vitest';
import { simulateService } from './scenario.ts';

test('the service scheduler keeps its invariants for 300 seeds', () => {
  for (let seed = 0; seed < 300; seed += 1) expect(() => simulateService(seed)).not.toThrow();
});
