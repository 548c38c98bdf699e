import { expect, test } from 'vitest';
import { publishApp } from './publish.ts';

const ports = [
  { host: 80, container: 8080, count: 2 },
  { host: 443, container: 443 },
  { host: 443, container: 443, protocol: 'udp' },
];

test('only the TCP ports 80 and 443 move behind the proxy', () => {
  const { containers, publish } = publishApp('hole', undefined, { web: { ports } });
  const { http } = publish;
  expect(http).toBeGreaterThan(1_024);
  expect(publish.ports).toEqual([
    { port: 80, target: http },
    { port: 443, target: http + 1 },
  ]);
  expect(containers.web.ports).toEqual([
    { host: http, container: 8080 },
    { host: 81, container: 8081 },
    { host: http + 1, container: 443 },
    ports[2],
  ]);
  expect(publishApp('hole', { http: 81 }, { web: { ports } }).publish.http).toBe(81);
  expect(publishApp('other', true, { web: { ports } }).publish.http).not.toBe(http);
});

test('an unpublished app and a loopback port stay as they are', () => {
  expect(publishApp('hole', false, { web: { ports } })).toEqual({ containers: { web: { ports } } });
  const containers = { web: { ports: [{ host: 80, container: 80, address: '127.0.0.1' }] } };
  expect(publishApp('hole', {}, containers)).toEqual({ containers, publish: {} });
});

test("an app on the host's network gets a name", () => {
  expect(publishApp('home', undefined, { web: { network: 'host' } }).publish).toEqual({});
});

test('two names that point to the same high ports get different ones, and keep them', () => {
  const portOf = (name, inUse?) => publishApp(name, true, { web: { ports } }, inUse).publish.http;
  const taken = portOf('front');
  expect(portOf('hole')).toBe(taken);
  expect(portOf('hole', { own: [], others: [taken + 1] })).toBe(taken + 2);
  expect(portOf('hole', { own: [taken + 2], others: [] })).toBe(taken + 2);
});

test("an app keeps its node's own ports if it has had them, or if its file says so", () => {
  const containers = { web: { ports } };
  const direct = { containers, publish: { http: false, address: '10.0.0.9' } };
  const earlier = { own: [], others: [], wasDirect: () => true };
  expect(publishApp('proxy', { direct: true, address: '10.0.0.9' }, containers)).toEqual(direct);
  expect(publishApp('proxy', { address: '10.0.0.9' }, containers, earlier)).toEqual(direct);
  expect(publishApp('proxy', { direct: false }, containers, earlier)).toEqual(publishApp('proxy', true, containers));
});
