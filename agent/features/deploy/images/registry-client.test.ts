import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Backoff } from './backoff.ts';
import { digestOf, readAll, variantsOf, verified } from './public/manifests.ts';
import { parseReference } from './reference.ts';
import { RegistryClient } from './registry-client.ts';

async function serve(handle) {
  const server = createServer(handle).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as { port: number }).port}`;
}

/** Time passes only in `sleep`, which records each delay. */
function fakeTimer() {
  const timer = {
    time: 0,
    delays: [],
    now: () => timer.time,
    sleep: async (ms) => {
      timer.delays.push(ms);
      timer.time += ms;
    },
  };
  return timer;
}

const clientFor = (image, credentials?, options = {}) =>
  new RegistryClient(parseReference(image), {
    insecure: [],
    credentials: async () => credentials,
    signal: new AbortController().signal,
    timer: fakeTimer(),
    ...options,
  });

test.each([
  ['nginx', 'docker.io/library/nginx:latest'],
  ['index.docker.io/grafana/grafana:11.0', 'docker.io/grafana/grafana:11.0'],
  ['localhost/a__b/c-d', 'localhost/a__b/c-d:latest'],
  ['nas:5000/app:1', 'nas:5000/app:1'],
  [`ghcr.io/o/a:1@sha256:${'a'.repeat(64)}`, `ghcr.io/o/a@sha256:${'a'.repeat(64)}`],
])('%s stands for %s', (text, name) => expect(parseReference(text).name).toBe(name));

test.each(['Nginx', 'a/../b', 'a:', 'a@sha256:12', 'u@host.io/a', '-a'])('%s is no image', (text) =>
  expect(() => parseReference(text)).toThrow('not the name'),
);

test('it gets a token, picks from an index, and follows a redirect without its credentials', async () => {
  const content = new Map();
  const add = (value, more = {}) => {
    const bytes = Buffer.from(JSON.stringify(value));
    content.set(digestOf(bytes), bytes);
    return { digest: digestOf(bytes), size: bytes.length, ...more };
  };
  const imageFor = (architecture, os = 'linux') => {
    const config = {
      Volumes: { '/data/': {}, '/a:/b': {} },
      Healthcheck: { Test: ['CMD-SHELL', 'true'], Interval: 5e9 },
    };
    return add(
      { config: add({ os, architecture, config }), layers: [add(architecture)] },
      { platform: { os, architecture } },
    );
  };
  const index = add({ manifests: [imageFor('unknown', 'unknown'), imageFor('amd64'), imageFor('arm64')] });
  const seen = [];
  const storage = await serve((request, response) => {
    seen.push(request.headers.authorization);
    response.end(content.get(request.url.slice(1)));
  });
  let token = 'first';
  const tokens = await serve((request, response) => {
    const isKnown =
      request.headers.authorization === `Basic ${btoa('kim:pw')}` &&
      request.url === '/?service=hub&scope=repository%3Ao%2Fapp%3Apull';
    response.writeHead(isKnown ? 200 : 401).end(JSON.stringify({ access_token: token }));
  });
  const registry = await serve(({ url, headers }, response) => {
    const [, kind, target] = /^\/v2\/o\/app\/(\w+)\/(.+)/.exec(url);
    if (headers.authorization !== `Bearer ${token}`)
      response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${tokens}/",service="hub"` }).end();
    else if (kind === 'blobs') response.writeHead(307, { location: `http://${storage}/${target}` }).end();
    else response.end(content.get(target === '1' ? index.digest : target));
  });

  const client = clientFor(`${registry}/o/app:1`, 'kim:pw\n');
  expect(await client.resolve()).toBe(index.digest);
  const { variants, offered } = await variantsOf(index.digest, ['arm64'], (...which) => client.document(...which));
  expect(offered).toEqual(['x64', 'arm64']);
  expect(variants).toMatchObject([
    {
      architecture: 'arm64',
      settings: { volumes: ['/data'], healthCheck: { command: ['/bin/sh', '-c', 'true'], intervalMs: 5_000 } },
    },
  ]);
  token = 'second';
  const [layer] = variants[0].layers;
  const read = () => readAll(verified(client.layer(layer), layer.digest, layer.size));
  expect(String(await read())).toBe('"arm64"');
  expect(seen).toEqual([undefined, undefined]);
  content.set(layer.digest, '"armXX"');
  await expect(read()).rejects.toThrow('does not match its digest');
  await expect(clientFor(`${registry}/o/app:1`, 'kim:no').resolve()).rejects.toMatchObject({ code: 'RN-IMAGE-004' });
});

test.each([
  [404, 'RN-IMAGE-001'],
  [429, 'RN-IMAGE-003'],
  [403, 'RN-IMAGE-004'],
  [503, 'RN-IMAGE-005'],
  [302, 'RN-IMAGE-005'],
])('status %i is %s', async (status, code) => {
  const registry = await serve((request, response) => response.writeHead(status, { location: request.url }).end());
  await expect(clientFor(`${registry}/app`).resolve()).rejects.toMatchObject({ code });
});

test('an unchanged tag is confirmed without a download, also when the rate limit is reached', async () => {
  const [known, other] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`);
  const registry = await serve(({ method }, response) =>
    response.writeHead(method === 'HEAD' ? 200 : 429, { 'docker-content-digest': known }).end(),
  );
  expect(await clientFor(`${registry}/app`).resolve(known)).toBe(known);
  await expect(clientFor(`${registry}/app`).resolve(other)).rejects.toMatchObject({ code: 'RN-IMAGE-003' });
});

const LAYER = Buffer.from(Array.from({ length: 1000 }, (_, index) => index % 251));
const ALL_DELAYS = [500, 1000, 2000, 4000, 8000, 16_000];

const whole = (_request, response) => response.end(LAYER);
const refuse =
  (status, headers = {}) =>
  (_request, response) =>
    response.writeHead(status, headers).end();
const reset = (request) => request.socket.destroy();
/** Announces the whole layer, and closes the connection after `bytes`. */
const breakAfter =
  (bytes, content = LAYER) =>
  (request, response) =>
    response
      .writeHead(200, { 'content-length': LAYER.length })
      .write(content.subarray(0, bytes), () => request.socket.end());

/** A registry that answers each request with the next handler, and then keeps to the last. */
async function scripted(handlers, options = {}) {
  const requests = [];
  const registry = await serve((request, response) => {
    requests.push(request.headers);
    (handlers[requests.length - 1] ?? handlers.at(-1))(request, response);
  });
  const timer = fakeTimer();
  const client = clientFor(`${registry}/app`, undefined, { timer, ...options });
  const layer = { digest: digestOf(LAYER), size: LAYER.length, mediaType: '' };
  const pull = () => readAll(verified(client.layer(layer), layer.digest, layer.size));
  return { client, pull, requests, timer };
}

test('the delay doubles between the retries of a layer', async () => {
  const { pull, timer } = await scripted([refuse(503), reset, refuse(429), refuse(502), whole]);
  expect(await pull()).toEqual(LAYER);
  expect(timer.delays).toEqual([500, 1000, 2000, 4000]);
});

test('a broken manifest is fetched again from its start, because the tag may have moved', async () => {
  const { client } = await scripted([refuse(503), breakAfter(3), (_request, response) => response.end('moved')]);
  expect(await client.resolve()).toBe(digestOf(Buffer.from('moved')));
});

test('a busy token service is retried', async () => {
  const tokens = [refuse(503), (_request, response) => response.end('{"token":"t"}')];
  const realm = await serve((request, response) => tokens.shift()(request, response));
  const challenge = refuse(401, { 'www-authenticate': `Bearer realm="http://${realm}/"` });
  const { pull, requests } = await scripted([challenge, challenge, whole]);
  expect(await pull()).toEqual(LAYER);
  expect(requests.at(-1).authorization).toBe('Bearer t');
});

test.each([
  [{ 'retry-after': '30' }, 30_000],
  [{ 'retry-after': 'Sun, 06 Nov 1994 08:49:37 GMT', date: 'Sun, 06 Nov 1994 08:49:30 GMT' }, 7000],
  [{ 'retry-after': '0' }, 500],
  [{ 'retry-after': 'soon' }, 500],
])('%o delays the retry by %i ms', async (headers, delay) => {
  const { pull, timer } = await scripted([refuse(429, headers), whole]);
  expect(await pull()).toEqual(LAYER);
  expect(timer.delays).toEqual([delay]);
});

test.each([
  [429, 'RN-IMAGE-003'],
  [503, 'RN-IMAGE-005'],
])('status %i with a Retry-After beyond the limit fails at once', async (status, code) => {
  const { pull, timer } = await scripted([refuse(status, { 'retry-after': '45' }), whole]);
  await expect(pull()).rejects.toMatchObject({
    code,
    message: expect.stringMatching(/a wait of 45 ?s, and a pull waits at most 30 ?s/),
    next: expect.stringMatching(/^Try again in 45 ?s/),
  });
  expect(timer.delays).toEqual([]);
});

test.each([400, 401, 403, 404, 501])('status %i is not retried', async (status) => {
  const { pull, timer } = await scripted([refuse(status)]);
  await expect(pull()).rejects.toMatchObject({ name: 'Fault' });
  expect(timer.delays).toEqual([]);
});

test('a server without TLS is not retried', async () => {
  const plain = await serve(whole);
  const { pull, timer } = await scripted([refuse(307, { location: `https://${plain}/` })]);
  await expect(pull()).rejects.toMatchObject({ next: expect.stringContaining('images.insecure') });
  expect(timer.delays).toEqual([]);
});

test.each([
  ['is always busy', refuse(503), ALL_DELAYS],
  ['always asks for a wait', refuse(503, { 'retry-after': '30' }), [30_000, 30_000, 30_000, 30_000]],
  ['always breaks at the same byte', breakAfter(100), ALL_DELAYS],
  ['never responds', reset, [500, 1000, 2000]],
])('the retries end if the registry %s', async (_name, handler, delays) => {
  const { pull, timer } = await scripted([handler]);
  await expect(pull()).rejects.toMatchObject({ code: 'RN-IMAGE-005' });
  expect(timer.delays).toEqual(delays);
});

test('a first request that times out is not repeated', async () => {
  const { pull, requests, timer } = await scripted([
    (request) => {
      timer.time += 30_000;
      reset(request);
    },
  ]);
  await expect(pull()).rejects.toMatchObject({ code: 'RN-IMAGE-005' });
  expect(requests).toHaveLength(1);
});

test('progress resets the retry budget', async () => {
  const breaks = Array.from({ length: 9 }, (_, index) => [
    breakAfter(100 * (index + 1)),
    refuse(503, { 'retry-after': '30' }),
  ]);
  const { pull, timer } = await scripted([...breaks.flat(), whole]);
  expect(await pull()).toEqual(LAYER);
  expect(timer.delays).toEqual(breaks.flatMap(() => [500, 30_000]));
});

test('a connection that breaks after the last byte needs no retry', async () => {
  const { pull, requests } = await scripted([(request, response) => response.write(LAYER, () => request.socket.end())]);
  expect(await pull()).toEqual(LAYER);
  expect(requests).toHaveLength(1);
});

test('cancelling ends the wait for a retry', async () => {
  const controller = new AbortController();
  const wait = vi.spyOn(Backoff.prototype, 'wait');
  onTestFinished(() => wait.mockRestore());
  const { pull, requests } = await scripted([refuse(503, { 'retry-after': '30' })], {
    signal: controller.signal,
    timer: undefined,
  });
  const pulling = pull();
  await expect.poll(() => wait.mock.calls, { timeout: 20_000 }).toHaveLength(1);
  controller.abort();
  await expect(pulling).rejects.toMatchObject({ name: 'AbortError' });
  expect(wait.mock.settledResults).toMatchObject([{ type: 'rejected' }]);
  expect(requests).toHaveLength(1);
});

test('a cancelled request is not retried', async () => {
  const controller = new AbortController();
  const { pull, timer } = await scripted([() => controller.abort()], { signal: controller.signal });
  await expect(pull()).rejects.toMatchObject({ name: 'AbortError' });
  expect(timer.delays).toEqual([]);
});

const partial = (range, body) => (_request, response) =>
  response.writeHead(206, range === undefined ? {} : { 'content-range': range }).end(body);
const rangesOf = (requests) => requests.map(({ range }) => range);

test('a layer resumes where it broke, through a redirect and a new token', async () => {
  const ranges = { token: [], storage: [] };
  const realm = await serve(({ headers }, response) => {
    ranges.token.push(headers.range);
    response.end('{"token":"t"}');
  });
  const storage = await serve((request, response) => {
    ranges.storage.push(request.headers.range);
    const from = Number(/\d+/.exec(request.headers.range)?.[0] ?? 0);
    response
      .writeHead(from > 0 ? 206 : 200, { 'content-length': 1000 - from, 'content-range': `bytes ${from}-999/1000` })
      .write(LAYER.subarray(from, from + 400), () => request.socket.end());
  });
  const redirect = refuse(307, { location: `http://${storage}/` });
  const challenge = refuse(401, { 'www-authenticate': `Bearer realm="http://${realm}/"` });
  const { pull } = await scripted([redirect, challenge, redirect]);
  expect(await pull()).toEqual(LAYER);
  expect(ranges).toEqual({ token: [undefined], storage: [undefined, 'bytes=400-', 'bytes=800-'] });
});

test('a registry that redirects to another gets an anonymous token there', async () => {
  const asked = [];
  const other = await serve(({ url, headers }, response) => {
    if (url.startsWith('/token')) {
      asked.push([decodeURIComponent(url), headers.authorization]);
      return response.end('{"token":"t"}');
    }
    const challenge = `Bearer realm="http://${other}/token",scope="repository:new/app:pull"`;
    response.writeHead(headers.authorization === 'Bearer t' ? 200 : 401, { 'www-authenticate': challenge }).end(LAYER);
  });
  const host = await serve((_, response) => response.writeHead(307, { location: `http://${other}/` }).end());
  expect(await clientFor(`${host}/app`, 'kim:pw').resolve()).toBe(digestOf(LAYER));
  expect(asked).toEqual([['/token?scope=repository:new/app:pull', undefined]]);
});

test('a server that ignores Range still delivers the layer', async () => {
  const { pull, requests } = await scripted([breakAfter(600), breakAfter(300), whole]);
  expect(await pull()).toEqual(LAYER);
  expect(rangesOf(requests)).toEqual([undefined, 'bytes=600-', 'bytes=600-']);
});

test.each([
  ['an earlier start', partial('bytes 500-999/1000', LAYER.subarray(500))],
  ['a later start', partial('bytes 700-999/1000', LAYER.subarray(700))],
  ['another size', partial('bytes 600-1099/1100', Buffer.alloc(500))],
  ['no Content-Range', partial(undefined, LAYER)],
  ['status 416', refuse(416, { 'content-range': 'bytes */1000' })],
])('after a range with %s, the layer is requested without Range', async (_name, wrong) => {
  const { pull, requests } = await scripted([breakAfter(600), wrong, whole]);
  expect(await pull()).toEqual(LAYER);
  expect(rangesOf(requests)).toEqual([undefined, 'bytes=600-', undefined]);
});

test('a range that was not requested fails the pull', async () => {
  const { pull, requests } = await scripted([breakAfter(600), partial('bytes 1-999/1000', LAYER.subarray(1))]);
  await expect(pull()).rejects.toThrow('HTTP status 206');
  expect(requests).toHaveLength(3);
});

test('a response that ends early without an error is resumed', async () => {
  const { pull, requests } = await scripted([
    ({ socket }) => socket.end(Buffer.concat([Buffer.from('HTTP/1.0 200 OK\r\n\r\n'), LAYER.subarray(0, 600)])),
    partial('bytes 600-799/*', LAYER.subarray(600, 800)),
    partial('bytes 800-999/1000', LAYER.subarray(800)),
  ]);
  expect(await pull()).toEqual(LAYER);
  expect(rangesOf(requests)).toEqual([undefined, 'bytes=600-', 'bytes=800-']);
});

test.each([
  ['before', [breakAfter(600, Buffer.alloc(1000)), partial('bytes 600-999/1000', LAYER.subarray(600))]],
  ['after', [breakAfter(600), partial('bytes 600-999/1000', Buffer.alloc(400))]],
])('wrong bytes %s the break fail the digest', async (_name, handlers) => {
  const { pull } = await scripted(handlers);
  await expect(pull()).rejects.toThrow('does not match its digest');
});
