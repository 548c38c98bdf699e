import { expect, test } from 'vitest';
import { commandText } from './command-words.ts';

test.each([
  ['', 'set the secret db'],
  ['set the secret db', 'set the secret db'],
  ['rotation', 'set the secret db: rotation'],
  ['set the secret db-test', 'set the secret db: set the secret db-test'],
])('the reason "%s" leaves the command readable', (reason, text) => {
  expect(commandText({ what: 'set the secret db', reason })).toBe(text);
});
