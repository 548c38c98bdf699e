import { expect, test } from 'vitest';
import { flawIn, sentencesIn } from './wording-check.ts';

test.each([
  'On shop, On shop, the restart waits.',
  'publish: (none) -> yes',
  'volume dir.config.yml-85753499: fill from ./config.yml',
  'b cannot read app.notes.38362198f4e5',
  'About to not move service proxy.',
  'only an admin may stop it; nas is none',
  'Set the volumes to {"data":{}}.',
  'It has reached 1 nodes.',
  'Moved undefined to b.',
])('finds the flaw in: %s', (text) => {
  expect(flawIn(`A plan.\n${text}`)).toContain(text);
});

test.each([
  'Run `robonet volume remove shop/dir.conf.d-85753499`.',
  'Set the variable MODE to "undefined".',
  '21 nodes, 0.1 seconds, and 1 of 1 nodes',
  'It makes a certificate if there is none.',
])('accepts: %s', (text) => {
  expect(flawIn(text)).toBeUndefined();
});

test('reads only the sentences of a JSON document', () => {
  expect(sentencesIn('{"name":"a","problems":[{"text":"b"}],"would":["c"]}')).toBe('b\nc');
});
