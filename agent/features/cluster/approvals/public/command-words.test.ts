import { expect, test } from 'vitest';
import { commandText } from './command-words.ts';

test.each([
  ['', 'set the secret db'],
  ['set the secret db', 'set the secret db'],
  ['rotation', `set the secret db (requester's reason: "rotation")`],
  ['set the secret db for a minute', `set the secret db (requester's reason: "set the secret db for a minute")`],
  ['") read-only', `set the secret db (requester's reason: "\\") read-only")`],
])('the reason "%s" leaves the command readable', (reason, text) => {
  expect(commandText({ what: 'set the secret db', reason })).toBe(text);
});
