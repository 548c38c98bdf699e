import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { printableOutput } from './log-lines.ts';

test.each([
  ['\u001B[32mINFO\u001B[0m\tready', '\u001B[32mINFO\u001B[0m\tready'],
  ['\u001B[38;2;1;2;3mred\u001B[m', '\u001B[38;2;1;2;3mred\u001B[m'],
  ['\u001B[8mhidden', '\u001B[8mhidden\u001B[0m'],
  ['\u001B[2J\u001B[1Aup\u001B[K', 'up'],
  ['\u001B]0;title\u0007text', 'text'],
  ['10%\r20%', '10% 20%'],
])('prints %j as %j', (text, printed) => {
  expect(printableOutput(text)).toBe(printed);
});

test('no control character other than a tab or a colour reaches the terminal', async () => {
  const piece = fc.constantFrom(...'\u001B \u001B[ \u009B \u202E \b \r \n \t [ ] 2 ; J m'.split(' '));
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 12 }), (pieces) => {
      const printed = printableOutput(pieces.join(''));
      expect(printed.replaceAll(/\t|\u001B\[[\d;:]*m/g, '')).not.toMatch(/[\p{Cc}\p{Cf}]/u);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});
