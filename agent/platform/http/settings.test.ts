import { expect, test } from 'vitest';
import { listenSchema } from './settings.ts';

test.each([
  [{ host: '0.0.0.0' }, 'self-signed'],
  [{ host: '0.0.0.0', tls: 'off' }, 'off'],
  [{ host: '127.0.0.1' }, 'off'],
])('a listener on %j has the TLS setting %s', (listen, tls) => {
  expect(listenSchema.parse({ ...listen, port: 0 }).tls).toBe(tls);
});
