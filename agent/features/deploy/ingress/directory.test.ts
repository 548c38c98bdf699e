import { expect, test } from 'vitest';
import { Directory } from './directory.ts';
import { chooseNode, publicationOf } from './public/publication.ts';

const ADDRESS = '10.0.0.53';
const notes = publicationOf('notes', { address: ADDRESS }, true, [
  { node: 'a', state: 'healthy', detail: '', http: 8090 },
]);

function chosen(obstaclesOfA, address?) {
  const online = Object.entries({ a: obstaclesOfA, b: {} }).map(([node, obstacles]) => ({ node, obstacles, keys: [] }));
  return chooseNode(notes, Directory.prototype.candidates(notes, address, online));
}

test("a floating address stays with its app's own ports, on a node that cannot serve its name", () => {
  const obstacles = { notes: 'service proxy uses port 80' };
  expect([chosen(obstacles), chosen(obstacles, ADDRESS)]).toEqual(['b', 'a']);
  expect(chosen({ [ADDRESS]: 'it is on none of its networks' }, ADDRESS)).toBe('b');
});
