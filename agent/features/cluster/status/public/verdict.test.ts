import { expect, test } from 'vitest';
import { isFailing } from './verdict.ts';

const warning = { severity: 'warning', service: 'shop' };

test.each([
  [true, { code: 'NODE_DOWN', severity: 'critical' }, 'met'],
  [true, { ...warning, code: 'VOLUME_WAITING', isOutage: true }, 'unknown'],
  [true, { ...warning, code: 'SERVICE_DEGRADED', isUnreachable: true }, 'failed'],
  [true, { ...warning, code: 'SERVICE_FAILING' }, 'failed'],
  // It has failed often, and runs now.
  [false, { ...warning, code: 'SERVICE_FAILING' }, 'met'],
  // Its other replicas serve.
  [false, { ...warning, code: 'SERVICE_DEGRADED' }, 'failed'],
  [false, { code: 'NODE_DOWN', severity: 'warning', isUnreachable: true }, 'met'],
])('status fails: %s, for %j while serving is %s', (expected, problem, state) => {
  expect(isFailing({ problems: [problem], obligations: [{ kind: 'serving', service: 'shop', state }] })).toBe(expected);
});
