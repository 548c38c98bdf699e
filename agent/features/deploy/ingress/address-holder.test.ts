import { expect, test } from 'vitest';
import { wantsAddress } from './address-holder.ts';
import { publicationOf } from './public/publication.ts';

const NODES = ['a', 'b', 'c'];

/** Returns the nodes that want the address. Each app is given as its node and its state. */
function wanting(apps, holder, draining?) {
  const sharers = apps.map(([node, state], index) => publicationOf(`app${index}`, {}, false, [{ node, state }]));
  const candidates = NODES.map((node) => ({ node, isDraining: node === draining }));
  return NODES.filter((node) => wantsAddress(sharers, candidates, node, node === holder)).join('');
}

test('an address goes to the node on which most of its apps are healthy', () => {
  expect(
    wanting(
      [
        ['a', 'healthy'],
        ['b', 'healthy'],
        ['b', 'healthy'],
      ],
      'a',
    ),
  ).toBe('b');
  expect(
    wanting(
      [
        ['a', 'failing'],
        ['c', 'healthy'],
      ],
      'a',
    ),
  ).toBe('c');
});

test('a holder keeps an address while its apps restart, and gives it up with its last app when it drains', () => {
  expect(
    wanting(
      [
        ['a', 'pending'],
        ['a', 'pending'],
        ['b', 'healthy'],
      ],
      'a',
    ),
  ).toContain('a');
  expect(
    wanting(
      [
        ['a', 'healthy'],
        ['a', 'healthy'],
        ['b', 'healthy'],
      ],
      'a',
      'a',
    ),
  ).toBe('a');
  expect(
    wanting(
      [
        ['a', 'healthy'],
        ['b', 'healthy'],
      ],
      'a',
      'a',
    ),
  ).toBe('b');
});
