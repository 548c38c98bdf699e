import { expect, test } from 'vitest';
import { Redactor } from './redactor.ts';

test("an app's passwords are masked one by one, and its ordinary values stay readable", () => {
  const redactor = new Redactor();
  const values = { DB_PASS: 'hunter22', URL: 'postgres://shop:s3cret!@db/shop', ID: 'x8Kd93mQpL20vZt7a', TZ: 'Europe/Berlin', DIR: '/srv/media/2024/films' };
  redactor.add(JSON.stringify(values));
  expect(redactor.mask(Object.values(values).join(' '))).toBe('*** postgres://shop:***@db/shop *** Europe/Berlin /srv/media/2024/films');
});
