import { expect, test } from 'vitest';
import { floatingAddress } from './effects.ts';

const floating = { publish: { address: '192.168.1.53' }, volumes: { data: {} } };

test.each([
  ['gets a floating address', {}, floating, true],
  ['already has one', floating, floating, false],
  ['has no volumes', {}, { ...floating, volumes: undefined }, false],
  ['has chosen its failover', {}, { ...floating, failover: 'automatic' }, false],
])('whether a plan suggests `failover: always` for an app that %s', (_, current, spec, isSuggested) => {
  const effects = floatingAddress({ name: 'dns', current }, { spec });
  expect(effects.some(({ text }) => text.includes('`failover: always`'))).toBe(isSuggested);
});
