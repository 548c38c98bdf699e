import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { constrainedAuthority } from '#agent/platform/http/certificate.ts';
import { probe } from '#agent/platform/workloads/port-probe.ts';
import { listen } from '#test/kit/web-server.ts';
import { routeTo } from '../cluster/endpoints.ts';
import { serviceSpec } from '../public/spec.ts';
import { PageFinder } from './web-page.ts';

function serving(statusOf, isTls = false) {
  const server = isTls ? createSecureServer(constrainedAuthority(['local'])) : createServer();
  onTestFinished(() => void server.close());
  return listen(server.on('request', ({ headers }, response) => response.writeHead(statusOf(headers)).end()));
}

async function routeOf(web, publish = {}, hostPorts = []) {
  const spec = serviceSpec.parse({ containers: { web: { image: 'web:1', ...web } }, publish });
  const containers = { addressOf: async () => '127.0.0.1', hostPorts: async () => hostPorts };
  const finder = new PageFinder({ containers, services: { probe } }, 'web');
  await finder.refresh(spec, { containers: [] });
  return routeTo(spec, finder.page);
}

test('the name leads to the first port with a page, but to no private one', async () => {
  const page = await serving(() => 200);
  const ports = [
    { host: 1, container: await serving(() => 407) },
    { host: 2, container: page, address: '127.0.0.1' },
    { host: 3, container: await serving(() => 401, true) },
    { host: 4, container: page },
  ];
  expect(await routeOf({ ports })).toMatchObject({ http: 3, isTls: true, isLoopbackOnly: false });
  expect(await routeOf({ ports }, { http: 2 })).toMatchObject({ http: 2, isTls: false, isLoopbackOnly: true });
  expect(await routeOf({ ports }, { allow: ['203.0.113.0/24'] })).toMatchObject({ http: 1 });
});

test('a container gets its first request once it has a process, and then at once', async () => {
  const respond = vi.fn(() => 200);
  const ports = [{ host: 1, container: await serving(respond) }];
  const spec = serviceSpec.parse({ containers: { web: { image: 'web:1', ports } }, publish: {} });
  const finder = new PageFinder({ containers: { addressOf: async () => '127.0.0.1' }, services: { probe } }, 'web');
  const containers = [{ name: 'web', state: 'starting' }];
  await finder.refresh(spec, { containers, figures: { web: {} } });
  expect(respond).not.toHaveBeenCalled();
  await finder.refresh(spec, { containers, figures: { web: { uptimeMs: 0 } } });
  expect(finder.page).toMatchObject({ port: 1, status: 200 });
});

test("a page in the host's network gets neither X-Forwarded-For that it rejects nor requests from loopback", async () => {
  const ports = [await serving(() => 404), await serving((headers) => (headers['x-forwarded-for'] ? 400 : 200))];
  const expected = { http: ports[1], rejectsForwardedFor: true, avoidsLoopback: true };
  expect(await routeOf({ network: 'host' }, {}, ports)).toMatchObject(expected);
  expect((await routeOf({ network: 'host' }, { http: false }, ports)).http).toBeUndefined();
  expect(routeTo({ containers: { web: { network: 'host' } } }, { port: 80 }).http).toBeUndefined();
});

test.each(['HTTP/1.1 200 OK\r\nContent-type: text/plain\n\nhello', 'HTTP/1.1 503\n\n'])(
  '%j is a page',
  async (text) => {
    const server = createTcpServer((socket) => socket.once('data', () => socket.end(text)));
    onTestFinished(() => void server.close());
    const http = await listen(server);
    expect(await routeOf({ network: 'host' }, {}, [http])).toMatchObject({ http });
  },
);
