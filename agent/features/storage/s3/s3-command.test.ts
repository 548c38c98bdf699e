import { expect, test } from 'vitest';
import { requireReachable } from './s3-command.ts';

test.each(['http://127.0.0.1:9000', 'http://[::1]:9000', undefined])(
  '--env refuses the endpoint %s of another node, and names the option that opens it',
  (url) => {
    expect(() => requireReachable(url, 'attic', { effect: '' })).toThrow(
      expect.objectContaining({ next: expect.stringContaining('--listen :9000') }),
    );
  },
);

test.each([
  ['https://192.168.1.7:9000', 'attic'],
  ['http://127.0.0.1:9000', undefined],
])('--env accepts the endpoint %s that this computer can reach', (url, node) => {
  expect(() => requireReachable(url, node, { effect: '' })).not.toThrow();
});
