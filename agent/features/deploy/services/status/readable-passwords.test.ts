import { expect, test } from 'vitest';
import { readablePasswords } from './readable-passwords.ts';

test('names the passwords in a definition, and neither their values nor what is sealed', () => {
  const sealed = { TZ: 'UTC', ALLOW_EMPTY_PASSWORD: 'yes', TOKEN: { secret: 'APP_VALUES', key: 'TOKEN' } };
  const environment = { ...sealed, DB_PASSWORD: 'plum', URL: 'postgres://app:x7Kq9zPw@db/app' };
  const mounts = [{ type: 'text', target: '/app.ini', content: 'port = 1\npassword = x7Kq9zPw' }];
  expect(readablePasswords('notes', { containers: { web: { environment: sealed } } })).toEqual([]);
  expect(readablePasswords('notes', { containers: { web: { environment, mounts } } })).toMatchObject([
    { text: 'the card of each remote device reveals DB_PASSWORD, URL, /app.ini of notes' },
  ]);
});
