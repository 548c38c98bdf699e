import { expect, test } from 'vitest';
import { recipientLines, takePassword, usesSecret } from './sudo-password.ts';

test.each([
  ['--ask-sudo-password', '-'],
  ['--sudo-password-file pi.txt', 'pi.txt'],
  ['--sudo-password-file=pi.txt', 'pi.txt'],
])('%s becomes the secret', (typed, file) => {
  const taken = takePassword(`${typed} --accept-new`.split(' '));
  expect(taken).toEqual({ file, options: ['--accept-new', '--sudo-password-file', '-'] });
  expect(usesSecret(taken.options)).toBe(true);
});

test('a file for known hosts stays on the node', () => {
  expect(takePassword(['--host-keys', 'strict', '--sudo-password-file', '/root/pi.txt'])).toBeUndefined();
});

test.each([
  ['--accept-new --policy known-vendor', 'fakes a MAC address of Raspberry Pi'],
  ['--host-keys=accept-new --policy=known-vendor --maker Dell --maker HP', 'of Dell or HP'],
  ['--accept-new --policy never --policy all', 'every device'],
  ['--accept-new --policy invited attic', 'takes the name or address'],
  ['--host-keys strict --policy all', 'already known'],
])('with %s, the recipients are stated', (typed, text) => {
  expect(recipientLines(typed.split(' '))).toEqual([]);
  expect(recipientLines(`${typed} --sudo-password-file -`.split(' ')).join()).toContain(text);
});
