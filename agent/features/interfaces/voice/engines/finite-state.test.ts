import fc from 'fast-check';
import { expect, test } from 'vitest';
import { accepts } from '../common/grammar.ts';
import { toFsg } from './finite-state.ts';
import { toArpa } from './language-model.ts';

const grammar = { templates: ['[a] (b | a c) [{list}]', '{list} b [c]', 'a b c'], lists: { list: ['c', 'a b'] } };

function walk(fsg, words) {
  const arcs = [...fsg.matchAll(/^TRANSITION (\d+) (\d+) \S+ ?(.*)$/gm)];
  const follow = (state, word) => arcs.find(([, from, , label]) => from === state && label === word)?.[2];
  const end = words.reduce(follow, /START_STATE (\d+)/.exec(fsg)[1]);
  return end === '0' || follow(end, '') === '0';
}

test('the automaton accepts exactly the sentences of its grammar', () => {
  const fsg = toFsg(grammar);
  const property = fc.property(fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 5 }), (words) => {
    expect(walk(fsg, words)).toBe(accepts(grammar, words.join(' ')));
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

test('a prefix comes before any sentence or alone', () => {
  const fsg = toFsg({ ...grammar, prefix: 'x y', unprefixed: ['z'] });
  expect(['x y', 'x y b', 'z', 'b', 'x y z'].map((text) => walk(fsg, text.split(' ')))).toEqual([
    true,
    true,
    true,
    false,
    false,
  ]);
});

test('the bigram model prefers the order of the templates, and has every word', () => {
  const arpa = toArpa({ ...grammar, words: ['d'] });
  expect(arpa).toMatch(/^\S+ d \S+$/m);
  expect(arpa).toMatch(/^\S+ a c$/m);
  expect(arpa).not.toMatch(/^\S+ a d$/m);
});
