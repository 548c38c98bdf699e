import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { digestOf, readAll, variantsOf, verified } from './manifests.ts';
import { parseReference } from './reference.ts';
import { RegistryClient } from './registry-client.ts';

async function serve(handle) {
  const server = createServer(handle).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as { port: number }).port}`;
}

const clientFor = (image, credentials?) =>
  new RegistryClient(parseReference(image), {
    insecure: [],
    credentials: async () => credentials,
    signal: new AbortController().signal,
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
