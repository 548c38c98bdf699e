import { expect, test } from 'vitest';
import { Redactor } from './redactor.ts';

test("an app's passwords are masked one by one, and its ordinary values stay readable", () => {
  const redactor = new Redactor();
  const values = {
    DB_PASS: 'hunter22',
    URL: 'postgres://shop:s3cret!@db/shop',
    ID: 'x8Kd93mQpL20vZt7a',
    TZ: 'Europe/Berlin',
    DIR: '/srv/media/2024/films',
  };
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
  ...['production', 'America/New_York', 'https://news.example:8443/', '10.0.0.12', '1024MB', 'v1.27.3', './data2'].map(
    (value) => ['X', value, value],
  ),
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

const base64 = (text) => Buffer.from(text).toString('base64');
const LONG = 'x8Kd93mQpL20vZt7a'.repeat(5);

test.each([
  ['piped from echo to base64', 'hunter22', base64('hunter22\n'), '***'],
  ['wrapped by base64', LONG, base64(LONG).replace(/.{76}/, '$&\n'), '***\n***'],
  ['in basic authentication', 'hunter22', base64('kim:hunter22'), 'a2ltOm***'],
  ['in a form', 'let me in!', 'p=let+me+in%21', 'p=***'],
  ['in JSON without non-ASCII characters', 'wörter22', '"w\\u00f6rter22"', '"***"'],
  [
    'as a value of an env file',
    'USER=shop\nexport DB_PASSWORD="hunter 22!"\nAPI_KEY=x8Kd93mQ\n',
    'shop hunter 22! x8Kd93mQ',
    'shop *** ***',
  ],
  ['as the password of a URL', 'postgres://shop:s3cret!@db/shop', 'shop s3cret!', 'shop ***'],
  [
    'but not a plain word or path in it',
    'url: postgres://postgres:postgres@db\nkey: /etc/key.pem',
    'postgres /etc/key.pem',
    'postgres /etc/key.pem',
  ],
])('a secret is masked %s', (_, secret, written, shown) => {
  const redactor = new Redactor();
  redactor.add(secret);
  expect(redactor.mask(written)).toBe(shown);
});
