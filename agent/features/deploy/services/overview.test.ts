import { expect, test } from 'vitest';
import { healthText } from './overview.ts';

const service = (state, replicas = 1) => ({ state, spec: { replicas } });

test('the figure says what each service that is not healthy is doing', () => {
  expect(healthText([service('healthy')], '1 service')).toBe('1 of 1 service healthy');
  expect(healthText([service('starting')], '1 service')).toBe('0 of 1 service healthy, 1 starting');
  expect(healthText([service('healthy'), service('degraded'), service('healthy', 0)], '3 services')).toBe(
    '1 of 3 services healthy, 1 degraded, 1 stopped',
  );
});
