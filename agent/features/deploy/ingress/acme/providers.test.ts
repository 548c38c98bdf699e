// The servers here are mocks of the providers' APIs.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { listen } from '#test/kit/web-server.ts';
import { plainTokenOf, tsigKeyOf } from './tokens.ts';
import { cloudflare, duckdns, porkbun } from './web-providers.ts';

let sleep;
beforeEach(() => {
  sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();
  onTestFinished(() => sleep.mockRestore());
});

async function optionsFor(token, answer) {
  const server = createServer(
    (got, response) => void text(got).then((body) => response.end(answer(got, JSON.parse(body || '{}')))),
  );
  return {
    token,
    zone: 'example.test',
    endpoint: `http://127.0.0.1:${await listen(server)}`,
    signal: new AbortController().signal,
  };
}

function cloudflareMock(zone, { method, url, headers }, body) {
  if (headers.authorization !== 'Bearer right')
    return { success: false, errors: [{ code: 9109, message: 'Invalid key' }] };
  if (url === '/zones?name=example.test') return { success: true, result: [{ id: 'z' }] };
  const [, id, name] = /^\/zones\/z\/dns_records(?:\/(\w+)|\?name\.exact=(.+))?$/.exec(url);
  if (method === 'GET') return { success: true, result: zone.records.filter((each) => each.name === name) };
  return { success: method === 'POST' ? body.proxied === false && zone.add(body) : zone.remove(id) };
}

function porkbunMock(zone, { url }, { apikey, secretapikey, ...record }) {
  if (apikey !== 'pk1_right' || secretapikey !== 'sk1_b') return { status: 'ERROR', message: 'Invalid key' };
  const [, action, id] = /^\/dns\/(retrieve|create|delete)\/example\.test(?:\/(\w+))?$/.exec(url);
  if (action === 'retrieve') return { status: 'SUCCESS', records: zone.records };
  const isDone = action === 'create' ? zone.add({ ...record, name: `${record.name}.example.test` }) : zone.remove(id);
  return { status: isDone ? 'SUCCESS' : 'ERROR' };
}

test.each([
  ['Cloudflare', cloudflare, cloudflareMock, 'right'],
  ['Porkbun', porkbun, porkbunMock, 'sk1_b\r\npk1_right'],
])('%s changes only its own records', async (_, create, mock, token) => {
  const challenge = '_acme-challenge.home.example.test';
  const wildcard = '*.home.example.test';
  const zone = {
    records: [],
    add: (record) =>
      !zone.records.some(
        ({ name, type, content }) => name === record.name && (type === 'CNAME' || content === record.content),
      ) && zone.records.push({ ...record, id: Buffer.from(record.content).toString('hex') }) > 0,
    remove: (id) =>
      zone.records.splice(
        zone.records.findIndex((each) => each.id === id),
        1,
      ).length === 1,
  };
  zone.add({ name: challenge, type: 'TXT', content: 'theirs' });
  zone.add({ name: 'www.example.test', type: 'A', content: '192.0.2.1' });
  zone.add({ name: wildcard, type: 'CNAME', content: 'parked.test' });
  const options = await optionsFor(token, (...request) => JSON.stringify(mock(zone, ...request)));
  const provider = await create(options);
  await provider.addText(challenge, 'ours');
  await provider.addText(challenge, 'ours');
  expect(zone.records.at(-1)).toMatchObject({ name: challenge, content: expect.stringContaining('ours') });
  await provider.removeText(challenge, 'ours');
  await provider.setAddresses(wildcard, ['10.0.0.1', '10.0.0.2']);
  await provider.setAddresses(wildcard, ['10.0.0.2', '10.0.0.3']);
  expect(zone.records.map(({ content }) => content)).toEqual(['theirs', '192.0.2.1', '10.0.0.2', '10.0.0.3']);
  const wrong = async () =>
    (await create({ ...options, token: token.replace('right', 'wrong') })).addText(challenge, 'a');
  await expect(wrong()).rejects.toThrow('refused: Invalid key');
});

test('Duck DNS gets the name below duckdns.org, and one address', async () => {
  const urls = [];
  const provider = duckdns(await optionsFor('t', ({ url }) => (urls.push(url) > 3 ? 'KO' : 'OK')));
  await provider.addText('_acme-challenge.a.me.duckdns.org', 'v');
  await provider.removeText('_acme-challenge.me.duckdns.org', 'v');
  await provider.setAddresses('*.me.duckdns.org', ['10.0.0.1', '10.0.0.2']);
  expect(urls).toEqual(
    ['txt=v', 'txt=v&clear=true', 'ip=10.0.0.1'].map((rest) => `/update?domains=me&token=t&${rest}`),
  );
  await expect(provider.addText('me.duckdns.org', 'v')).rejects.toThrow('the token is wrong');
});

test('tokens are read as other tools write them', () => {
  for (const token of [
    'Acme:YWJj ',
    '# hmac-sha256:acme:YWJj\nkey:\n  - id: acme\n',
    'key "acme" {\r\n\talgorithm hmac-sha256;\r\n\tsecret "YWJj";\r\n};',
  ])
    expect(tsigKeyOf(token)).toEqual({ name: 'acme', hash: 'sha256', secret: Buffer.from('abc') });
  for (const token of [' a-b\r\n', 'export CF_Token="a-b"', '# certbot\ndns_cloudflare_api_token = a-b\n'])
    expect(plainTokenOf(token)).toBe('a-b');
  expect(() => tsigKeyOf('YWJj')).toThrow('form');
  expect(() => plainTokenOf('a\nb')).toThrow('form');
});

test("Porkbun's rate limit is waited out, but not without end", async () => {
  const statuses = [503, 202, 200, 429, 200];
  const server = createServer((_, response) => {
    const status = statuses.shift() ?? 503;
    response.writeHead(status, status === 429 ? { 'retry-after': '60' } : {});
    response.end(status === 200 ? '{"status":"SUCCESS"}' : '<html>');
  });
  const endpoint = `http://127.0.0.1:${await listen(server)}`;
  const provider = porkbun({
    token: 'pk1_a sk1_b',
    zone: 'example.test',
    endpoint,
    signal: new AbortController().signal,
  });
  await provider.addText('a.example.test', 'v');
  expect(sleep.mock.calls.map(([ms]) => ms)).toEqual([2_000, 4_000, 1_000, 60_000]);
  await expect(provider.addText('a.example.test', 'v')).rejects.toThrow('status 503');
});
