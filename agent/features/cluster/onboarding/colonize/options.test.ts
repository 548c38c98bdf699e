import { expect, test } from 'vitest';
import {
  droppedOptions,
  optionsAfter,
  recipientLines,
  takePassword,
  usesSecret,
  withDefaults,
  withUser,
} from './options.ts';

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
  ['--accept-new --policy all', 'have proved to be yours'],
  ['--host-keys strict --policy all', 'have a known host key'],
])('with %s, the recipients of the sudo password are stated', (typed, text) => {
  expect(recipientLines(typed.split(' '))).toEqual([]);
  expect(recipientLines(`${typed} --sudo-password-file -`.split(' ')).join()).toContain(text);
});

test.each([
  ['--user pi', '--policy prepared --accept-new --user owner'],
  ['--policy=all -u pi --host-keys strict', '--policy=all --host-keys strict --user owner'],
  ['--user=pi --accept-new --podman', '--policy prepared --accept-new --podman --user owner'],
])('%s gets the defaults and another user, and keeps its other options', (typed, expected) => {
  expect(withUser(withDefaults(typed.split(' ')), 'owner').join(' ')).toBe(expected);
});

test.each([
  ['--ask-sudo-password', '--user pi --accept-new --ask-sudo-password', ['--sudo-password-file -']],
  ['--sudo-password-file -', '--user pi --accept-new --sudo-password-file -', []],
  ['--accept-new --podman', '--accept-new --podman', ['--user pi', '--sudo-password-file -']],
])('after earlier options, %s results in %s', (typed, expected, dropped) => {
  const earlier = '--user pi --sudo-password-file - --accept-new'.split(' ');
  const next = optionsAfter(earlier, typed.split(' '));
  expect([next.join(' '), droppedOptions(earlier, next)]).toEqual([expected, dropped]);
});
