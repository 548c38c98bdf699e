import { execFileSync } from 'node:child_process';
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkReplacements, checkTemplate, commandFor, withoutPositions } from './arguments.ts';
import { readLines } from './lines.ts';

test('placeholders work as in GNU parallel', () => {
  expect(commandFor(['x', '{}', '{.}', '{/}', '{//}', '--out={/.}.png', '{a}'], 'dir.d/a.b.jpg').join(' ')).toBe(
    'x dir.d/a.b.jpg dir.d/a.b a.b.jpg dir.d --out=a.b.png {a}',
  );
  expect(commandFor(['x', '{.}', '{//}'], 'plain')).toEqual(['x', 'plain', '.']);
});

test('replacement strings give what the real GNU parallel gives', async () => {
  const path = fc
    .array(fc.constantFrom('a', 'b c', '.', '..', '/', '.jpg', 'é'), { minLength: 1, maxLength: 6 })
    .map((parts) => parts.join(''));
  const items = await fc.sample(path, { seed: 1, numRuns: 150 });
  const word = '<{}|{.}|{/}|{//}|{/.}|{a}>';
  const theirs = execFileSync('parallel', ['--will-cite', '--plain', '-kXqj1', 'printf', '%s\\n', word], {
    input: items.join('\n'),
    encoding: 'utf8',
  });
  expect(items.flatMap((item) => commandFor([word], item))).toEqual(theirs.trimEnd().split('\n'));
  const lines = ['d/a.b', '', '{#}'];
  for (const each of ['n{#}', '{#} {1} {1.}|{1/}|{-1//}|{1/.}']) {
    const printed = execFileSync('parallel', ['--will-cite', '--plain', '-kq', 'echo', each], {
      input: lines.join('\n'),
      encoding: 'utf8',
    }).split('\n');
    for (const index of [0, 2])
      expect(commandFor([withoutPositions(each)], lines[index], String(index + 1))).toEqual([printed[index]]);
  }
});

test('the other replacement strings of GNU parallel are refused', () => {
  for (const word of ['out-{%}', '{2}', '{2/.}.png', '{= s/a/b/ =}', 'out/{1}_{2}.png', '--in={3}'])
    expect(() => checkReplacements(['x', withoutPositions(word)]), word).toThrow('not supported');
  expect(checkReplacements(['${1}', '${#}', '[0-9]{3}', '{print $1}', '{0}'])).toEqual([]);
});

test('braces of regular expressions and format strings are passed on, and workers take any', () => {
  for (const word of ['a{3}', '^.{80}', '-{3}', 'print("{0} {1}".format(1, 2))'])
    expect(checkReplacements([withoutPositions(word)]), word).toEqual([expect.stringContaining('passed on')]);
  expect(['${1}', '[0-9]{1}', '{0} {1}'].map(withoutPositions)).toEqual(['${1}', '[0-9]{1}', '{0} {1}']);
  expect(commandFor(['x', '{1}', '{#}'], 'a')).toEqual(['x', '{1}', '{#}', 'a']);
});

test('any item arrives unchanged, as one argument', async () => {
  const item = fc
    .array(fc.oneof(fc.string(), fc.constantFrom('{}', '{.}', '$&', '$1', "$'")))
    .map((parts) => parts.join(''));
  const arrives = (text: string) => {
    expect([commandFor(['x', '{}', 'y'], text), commandFor(['x'], text)]).toEqual([
      ['x', text, 'y'],
      ['x', text],
    ]);
  };
  await fc.assert(fc.property(item, arrives), { seed: 1 });
});

test.each([
  ['{}'],
  ['echo {}'],
  ['sh', '-c'],
  ['/bin/bash', '-eo', 'pipefail', '-c', 'cat {}'],
  ['nice', 'sh', '-ec', '--', 'echo {/}'],
])('%s %s is refused', (...command) => {
  expect(() => checkTemplate(command)).toThrow(/shell/);
});

test.each([
  ['sh', '-c', 'echo "$1"', 'sh', '{}'],
  ['sh', 'script.sh', '-c', '{}'],
  ['wc', '-c', '{}'],
])('%s %s is accepted', (...command) => {
  expect(() => checkTemplate(command)).not.toThrow();
});

test('lines are the same wherever the chunks end', async () => {
  const line = fc.string({ unit: fc.constantFrom('a', ' ', 'é', '😀', '\t'), minLength: 1 });
  const survives = async (lines: string[], newline: string, mark: string, isTerminated: boolean, size: number) => {
    const bytes = Buffer.from(mark + lines.join(newline) + (isTerminated ? newline : ''));
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
      bytes.subarray(index * size, (index + 1) * size),
    );
    expect((await Array.fromAsync(readLines(Readable.from(chunks)))).flat()).toEqual(lines);
  };
  const inputs = [
    fc.array(line, { minLength: 1 }),
    fc.constantFrom('\n', '\r\n'),
    fc.constantFrom('', '\ufeff'),
    fc.boolean(),
    fc.integer({ min: 1, max: 9 }),
  ] as const;
  await fc.assert(fc.asyncProperty(...inputs, survives), { seed: 1 });
});
