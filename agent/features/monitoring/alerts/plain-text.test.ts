import { expect, test } from 'vitest';
import { bodyOf, httpMessage, titleOf } from './formats.ts';
import { joinPlain } from './plain-text.ts';

const plain = { headline: 'attic is offline.', data: 'shed has its data.', step: 'Check it.' };
const messageOf = (state) => ({
  mesh: 'home',
  alert: { rule: 'node-down', summary: 'Node down: attic', state, plain },
});

test('an alert leads with the sentences of its problem, and its end gives no advice', () => {
  expect(titleOf(messageOf('firing'))).toBe('home: attic is offline.');
  expect(bodyOf(messageOf('firing'))).toMatch(/^attic is offline\. shed has its data\. Check it\.\n[^]*Node down/);
  expect(bodyOf(messageOf('resolved'))).toMatch(/^Resolved: attic is offline\.\n/);
});

test('a webhook gets them beside its released fields', () => {
  const { body } = httpMessage({ kind: 'webhook', url: 'http://127.0.0.1' }, messageOf('firing'));
  expect(JSON.parse(body)).toMatchObject({ plain, text: 'home: node-down firing. Node down: attic' });
});

test('the data of one problem does not speak for that of another', () => {
  expect(joinPlain([plain, { ...plain, data: 'It is lost.' }]).data).toBe('Data may be affected.');
});
