import * as fc from 'fast-check';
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

test('the automaton accepts exactly the sentences of its grammar', async () => {
  const fsg = toFsg(grammar);
  const property = fc.property(fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 5 }), (words) => {
    expect(walk(fsg, words)).toBe(accepts(grammar, words.join(' ')));
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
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

test('the language model prefers the order of the templates, and has every word', () => {
  const arpa = toArpa({ ...grammar, words: ['d'] });
  expect(arpa).toMatch(/^\S+ d \S+$/m);
  expect(arpa).toMatch(/^\S+ a c \S+$/m);
  expect(arpa).not.toMatch(/^\S+ a d\b/m);
});

test('the probabilities after any two words add up to 1, also with a phrasing whose list is missing', () => {
  const arpa = toArpa({ ...grammar, words: ['d'], phrasings: ['e (a | {missing}) b', 'f {missing}'] });
  const entries = [...arpa.matchAll(/^(-?[\d.]+) ([a-z<>/ ]+?)(?: (-?[\d.]+))?$/gm)];
  const find = (words) => entries.find(([, , gram]) => gram === words.join(' '));
  const logOf = (words) =>
    Number(find(words)?.[1] ?? Number(find(words.slice(0, -1))?.[3] ?? 0) + logOf(words.slice(1)));
  const words = ['a', 'b', 'c', 'd', 'e'];
  for (const history of ['<s>', ...words].flatMap((first) => words.map((second) => [first, second])))
    expect([...words, '</s>'].reduce((sum, word) => sum + 10 ** logOf([...history, word]), 0)).toBeCloseTo(1);
  expect(find(['e', 'a', 'b'])).toBeDefined();
});
