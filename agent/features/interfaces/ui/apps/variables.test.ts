import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { inlineVariables, withVariables } from './variables.ts';

const COMPOSE = `services:
  web:
    environment:
      UMASK: 022 # kept
      TOKEN: \${TOKEN}
      PASSED:
  db: {environment: [PRICE=5$$, PASSED]}
`.replaceAll('\n', '\r\n');

test('only literal values are offered, and any edit changes nothing else', async () => {
  expect(inlineVariables(COMPOSE).map(({ name, value }) => `${name}=${value}`)).toEqual(['UMASK=022', 'PRICE=5$']);
  expect(withVariables(COMPOSE, ({ value }) => value)).toBe(COMPOSE);
  await fc.assert(
    fc.property(fc.string(), (typed) => {
      const edited = withVariables(COMPOSE, () => typed);
      expect(inlineVariables(edited).map(({ value }) => value)).toEqual([typed, typed]);
      expect(edited).toContain(' # kept\r\n      TOKEN');
    }),
    { seed: 1 },
  );
});
