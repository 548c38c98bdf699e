import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PathPatterns, PatternError } from './path-patterns.ts';

test.each([
  ['**.key', 'top.key tls/site.key a.key/inside', 'key a.keys'],
  ['**/*.key', 'top.key a/b/c.key', 'a.keys'],
  ['*.key', 'top.key', 'tls/site.key'],
  ['a/**', 'a/b a/b/c', 'a ab'],
  ['a**', 'a ab ab/c', 'b/a'],
  ['a/**/b', 'a/b a/x/y/b', 'a/xb'],
  [' /./c++/../(x)|$/ ', '(x)|$ (x)|$/y', 'x'],
  ['[a-c]?,[^a-c]\\*', 'b1 d*', 'd1 dd'],
  ['*,!a,a/secret', 'b a/secret', 'a a/b'],
])('%s matches %s, and not %s', (patterns, matching, others) => {
  const rules = new PathPatterns(patterns.split(','));
  expect([...matching.split(' '), ...others.split(' ')].filter((path) => rules.matches(path)).join(' ')).toBe(matching);
});

test.each(['a[b', '[z-a]', '[]', 'a'.repeat(2_000)])('refuses an invalid pattern, number %#', (pattern) => {
  expect(() => new PathPatterns([pattern])).toThrow(PatternError);
});

test('everything in an ignored folder is ignored, unless an exception may apply there', async () => {
  const pathOf = (parts) =>
    fc.array(fc.constantFrom(...parts), { minLength: 1, maxLength: 3 }).map((each) => each.join('/'));
  const pattern = fc.tuple(fc.constantFrom('', '!'), pathOf(['a', 'b', '*', '**', '**b', 'a*', '?', '[a-b]']));
  const path = pathOf(['a', 'b', 'ab']);
  const property = fc.property(fc.array(pattern, { maxLength: 4 }), path, path, (patterns, folder, inside) => {
    const rules = new PathPatterns(patterns.map((parts) => parts.join('')));
    return !rules.matches(folder) || rules.mayExceptInside(folder) || rules.matches(`${folder}/${inside}`);
  });
  await fc.assert(property, { seed: 1, numRuns: 2_000 });
});
