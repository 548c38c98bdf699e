import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import * as fc from 'fast-check';
import { Hono } from 'hono';
import { streamSSE } from 'hono/streaming';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Invocation } from '#core/node/command-line/invocation.ts';
import { DAY } from '#core/time/time.ts';
import { selfSignedCertificate } from './certificate.ts';
import { stateIn } from '#test/kit/state.ts';
import { endpointFile, isEndpointEnabled } from './endpoint-file.ts';
import { HttpEndpoint } from './endpoint.ts';
import { checkHostAndOrigin } from './guards.ts';
import { parseListen } from '#agent/cli/listen-options.ts';
import { securityNotes } from './settings.ts';
import { listenSettings } from '#agent/cli/listen-settings.ts';

const anyPort = { host: '127.0.0.1', port: 0, tls: 'off', allowedHosts: [] };
const echo = () => ({
  handler: new Hono().all('/', async (c) => c.text(`got ${(await c.req.text()).length}`)),
  bodyBytesMax: 1000,
});
let directory;
let endpoints;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'http-'));
  endpoints = [];
});

afterEach(async () => {
  await Promise.all(endpoints.map((each) => each.stop()));
  rmSync(directory, { recursive: true });
});

function endpoint(load = echo, name = 'test') {
  endpoints.push(
    new HttpEndpoint(
      {
        directory,
        state: { file: ({ name }) => stateIn(directory).file({ name, path: join(directory, name) }) },
        log: () => undefined,
      },
      name,
      load,
    ),
  );
  return endpoints.at(-1);
}

function send(to, { headers = {}, chunks = [] } = {}) {
  return new Promise((resolve, reject) => {
    const options = {
      method: 'POST',
      agent: false,
      headers: { authorization: `Bearer ${to.tokenOf()}`, connection: 'keep-alive', ...headers },
    };
    const sent = request(to.status().urls[0], options, (response) => {
      response.toArray().then((parts) => resolve(`${response.statusCode} ${parts.join('')}`), reject);
    }).on('error', reject);
    for (const chunk of chunks) sent.write(chunk);
    sent.end();
  });
}

test('an endpoint is off until enabled, returns after a restart with its token, and stays off once disabled', async () => {
  const load = vi.fn(echo);
  const first = endpoint(load);
  await first.restore();
  expect([first.status().enabled, load.mock.calls.length]).toEqual([false, 0]);
  expect((await first.disable()).enabled).toBe(false);
  const status = await first.enable(anyPort);
  const token = first.tokenOf();
  expect(statSync(endpointFile(directory, 'test')).mode & 0o777).toBe(0o600);
  await first.stop();
  const second = endpoint();
  await second.restore();
  expect([second.status(), second.tokenOf(), await send(second)]).toEqual([status, token, '200 got 0']);
  await second.disable();
  expect(isEndpointEnabled(directory, 'test')).toBe(false);
  await expect(fetch(status.urls[0])).rejects.toThrow();
});

test('requests need the token, a known Host, the same Origin and a small body', async () => {
  const served = endpoint();
  await served.enable({ ...anyPort, allowedHosts: ['mesh.example'] });
  expect(await send(served, { headers: { authorization: 'Bearer wrong' } })).toMatch(/^401/);
  expect(await send(served, { headers: { host: 'other.example' } })).toMatch(/^403 .*--allow-host other.example/);
  expect(await send(served, { headers: { host: 'Mesh.Example:8443', origin: 'https://mesh.example:8443' } })).toBe(
    '200 got 0',
  );
  for (const origin of ['null', 'http://127.0.0.1:1', 'http://other.example'])
    expect(await send(served, { headers: { origin } })).toMatch(/^403/);
  expect(await send(served, { chunks: ['x'.repeat(600), 'x'.repeat(400)] })).toBe('200 got 1000');
  expect(await send(served, { chunks: ['x'.repeat(600), 'x'.repeat(401)] })).toMatch(/^413/);
  expect(await send(served, { headers: { 'content-length': 1001 }, chunks: ['x'.repeat(1001)] })).toMatch(/^413/);
});

test('no Host under another domain passes', async () => {
  const hosts = fc.tuple(
    fc.oneof(fc.string(), fc.constantFrom('localhost', '127.0.0.1', '[::1]', 'pi:80@')),
    fc.constantFrom('', '.', ':80'),
  );
  await fc.assert(
    fc.property(
      hosts,
      ([start, end]) => checkHostAndOrigin({ host: `${start}.example${end}` }, ['localhost', 'pi']) !== undefined,
    ),
    { seed: 1 },
  );
  for (const host of ['pi', 'pi.:80', '[::1]:80', '10.0.0.5', 'photos.localhost'])
    expect(checkHostAndOrigin({ host }, ['pi'])).toBeUndefined();
});

test('a raw handler streams any size, and errors use its format', async () => {
  const served = endpoint(() => ({
    authenticate: 'handler',
    formatError: ({ status }) => ({ type: 'application/xml', body: `<Error>${status}</Error>` }),
    handler: async (incoming, response) => {
      if (incoming.headers['x-fail']) throw new Error('broken');
      response.end(String(await incoming.reduce((sum, chunk) => sum + chunk.length, 0)));
    },
  }));
  await served.enable(anyPort);
  expect(
    await send(served, { headers: { authorization: '', expect: '100-continue' }, chunks: [Buffer.alloc(5e6)] }),
  ).toBe('200 5000000');
  expect(await send(served, { headers: { host: 'other.example' } })).toBe('403 <Error>403</Error>');
  expect(await send(served, { headers: { 'x-fail': '1' } })).toBe('500 <Error>500</Error>');
});

test('an event stream learns that its client has left', async () => {
  const left = Promise.withResolvers();
  const handler = new Hono().get('/', (c) =>
    streamSSE(c, async (stream) => {
      c.req.raw.signal.addEventListener('abort', () => left.resolve('left'));
      await stream.writeSSE({ data: 'first' });
      await left.promise;
    }),
  );
  const { urls } = await endpoint(() => ({ handler, authenticate: () => true })).enable(anyPort);
  const reader = (await fetch(urls[0])).body.getReader();
  expect(Buffer.from((await reader.read()).value).toString()).toBe('data: first\n\n');
  await reader.cancel();
  expect(await left.promise).toBe('left');
});

test('a busy port is refused and the old address stays; after a restart it is a problem until it is free', async () => {
  const served = endpoint();
  const other = endpoint(echo, 'other');
  const portOf = ({ urls }) => Number(new URL(urls[0]).port);
  const own = portOf(await served.enable(anyPort));
  const busy = portOf(await other.enable(anyPort));
  await expect(served.enable({ ...anyPort, port: busy })).rejects.toThrow(
    `cannot listen on 127.0.0.1:${busy}: the port is in use`,
  );
  expect(await send(served)).toBe('200 got 0');
  await served.stop();
  await other.enable({ ...anyPort, port: own });
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const restarted = endpoint();
  await restarted.restore();
  expect(restarted.problems()).toMatchObject([{ text: expect.stringContaining('the port is in use') }]);
  await other.disable();
  vi.runOnlyPendingTimers().useRealTimers();
  await vi.waitFor(() => expect(restarted.problems()).toEqual([]), { timeout: 30_000 });
  expect(await send(restarted)).toBe('200 got 0');
});

test('a damaged record is set aside, and enabling replaces it', async () => {
  writeFileSync(endpointFile(directory, 'test'), '{');
  const served = endpoint();
  await served.restore();
  expect([served.status().enabled, statSync(`${endpointFile(directory, 'test')}.damaged-1`).size]).toEqual([false, 1]);
  expect((await served.enable(anyPort)).error).toBeNull();
});

test('curl verifies the self-signed certificate, which is kept until it expires or lacks a name', async () => {
  const served = endpoint();
  const { urls, certificate, fingerprint } = await served.enable({ ...anyPort, tls: 'self-signed' });
  writeFileSync(join(directory, 'ca.pem'), certificate);
  const curl = [
    '-sS',
    '--noproxy',
    '*',
    '--cacert',
    join(directory, 'ca.pem'),
    '--oauth2-bearer',
    served.tokenOf(),
    urls[0],
  ];
  expect((await promisify(execFile)('curl', curl)).stdout).toBe('got 0');
  expect(certificate).not.toContain('PRIVATE');
  expect((await served.enable({ ...anyPort, tls: 'self-signed' })).fingerprint).toBe(fingerprint);
  expect(
    (await served.enable({ ...anyPort, tls: 'self-signed', allowedHosts: ['mesh.example'] })).fingerprint,
  ).not.toBe(fingerprint);
  const file = join(directory, 'test.pem');
  expect(readFileSync(file, 'utf8')).not.toBe(selfSignedCertificate(file, ['localhost'], [], Date.now() + 821 * DAY));
});

test("the owner's certificate is served, and a key of another one is refused", async () => {
  const [cert, otherKey] = ['a', 'b'].map((name) => selfSignedCertificate(join(directory, name), ['localhost'], []));
  expect((await endpoint().enable({ ...anyPort, tls: { cert, key: cert } })).fingerprint).toBe(
    new X509Certificate(cert).fingerprint256,
  );
  await expect(endpoint().enable({ ...anyPort, tls: { cert, key: otherKey } })).rejects.toMatchObject({
    code: 'RN-HTTP-002',
  });
});

test('options mean loopback by default, and TLS when exposed', () => {
  const read = (listen, options = {}) =>
    listenSettings(new Invocation([], { listen: listen && parseListen(listen).value, ...options }), 9000);
  expect(read()).toEqual({ ...anyPort, port: 9000 });
  expect(read('81')).toEqual({ ...anyPort, port: 81 });
  expect(read(':81')).toMatchObject({ host: '0.0.0.0', port: 81, tls: 'self-signed' });
  expect(read('10.0.0.5', { tls: false })).toMatchObject({ port: 9000, tls: 'off' });
  expect(read('[::1]:81', { tls: true }).tls).toBe('self-signed');
  expect(parseListen(':99999').kind).toBe('problem');
  expect(() => read('81', { tlsCert: 'a' })).toThrow('together');
  expect(() => read('81', { tlsCert: join(directory, 'none'), tlsKey: 'b' })).toThrow('no such file');
  expect(securityNotes({ urls: ['http://[::1]:1'], fingerprint: null })).toEqual([]);
  expect(securityNotes({ urls: ['http://10.0.0.5:1'], fingerprint: null })[0]).toMatch(/TLS is off/);
});
