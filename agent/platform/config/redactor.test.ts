import { expect, test } from 'vitest';
import { Redactor } from './redactor.ts';

test("an app's passwords are masked one by one, and its ordinary values stay readable", () => {
  const redactor = new Redactor();
  const values = { DB_PASS: 'hunter22', URL: 'postgres://shop:s3cret!@db/shop', ID: 'x8Kd93mQpL20vZt7a', TZ: 'Europe/Berlin', DIR: '/srv/media/2024/films' };
  redactor.add(JSON.stringify(values));
  expect(redactor.mask(Object.values(values).join(' '))).toBe('*** *** *** Europe/Berlin /srv/media/2024/films');
});

test.each([
  ['X', 'hunter2', '***'],
  ['X', 'MyDogRex', '***'],
  ['X', 'let me in!', '***'],
  ['PIN', '482913', '***'],
  ['DB_PW', 'swordfish', '***'],
  ['PING', 'https://ping.example/5bf66975-d4c7', '***'],
  ['URL', 'postgres://shop:swordfish@db/shop', 'postgres://shop:***@db/shop'],
  ...['production', 'America/New_York', 'https://news.example:8443/', '10.0.0.12', '1024MB', 'v1.27.3', './data2'].map((value) => ['X', value, value]),
])('a value is masked unless it looks like a setting: %s=%s', (name, value, shown) => {
  const redactor = new Redactor();
  redactor.add(JSON.stringify({ [name]: value }));
  expect(redactor.mask(value)).toBe(shown);
});

test('a line of a secret is masked without its indentation', () => {
  const redactor = new Redactor();
  redactor.add('db:\r\n  password: hunter2\r\n');
  expect(redactor.mask('cannot parse "password: hunter2"')).toBe('cannot parse "***"');
});
