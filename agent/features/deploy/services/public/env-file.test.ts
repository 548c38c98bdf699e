import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseEnvFile } from './env-file.ts';

test.each([
  ['\uFEFF# note\r\n\r\nexport A = one two # note\r\n', 'one two'],
  ['A=x#y=$z', 'x#y=$z'],
  ['A=', ''],
  ['A= # note', ''],
  ['A: 1\nA=2', '2'],
  ['A="one\\n\\"two\\"\nthree" # note', 'one\n"two"\nthree'],
  ["A='C:\\new # dir'", 'C:\\new # dir'],
])('%j is read', (text, value) => {
  expect(parseEnvFile(text)).toEqual({ kind: 'value', value: { A: value } });
});

test.each([
  'hunter2',
  'A="hunter2',
  'A="a" hunter2',
  'MY-KEY=hunter2',
  'A=“hunter2”',
  'A="a"B=hunter2',
  'A=hunter2\ufffd',
])('%j is refused by line, without its value', (line) => {
  const { problem } = parseEnvFile(`OK=1\n${line}\n`);
  expect(problem).toMatch(/^line 2: /);
  expect(problem).not.toContain('hunter2');
});

test('any value survives double quotes, and no text throws', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'aZ_=: \t\n\r#"\'\\$é'.split('')) });
  const quote = (value) => `"${value.replace(/["\\]/g, '\\$&').replaceAll('\r', '\\r')}"`;
  await fc.assert(
    fc.property(text, (value) => {
      expect(parseEnvFile(`A=${quote(value)}\nB=1`).value).toEqual({ A: value, B: '1' });
      expect(['value', 'problem']).toContain(parseEnvFile(value).kind);
    }),
    { seed: 1, numRuns: 500 },
  );
});
