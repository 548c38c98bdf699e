import { expect, test } from 'vitest';
import { httpRequest, isAllowed } from './http.ts';
import { Instance } from './instance.ts';
import { rowsOf, samplesOf } from './rows.ts';

test.each([
  ['http://nas/', 'nas', true],
  ['https://NAS/x', 'nas:443', true],
  ['http://nas:81/', 'nas', false],
  ['http://nas:81/', 'nas:*', true],
  ['http://nas/', 'nas:443', false],
  ['http://nas@other/', 'nas', false],
  ['http://a.home/', '*.home', true],
  ['http://ahome/', '*.home', false],
])('%s with the permission %s is allowed: %s', (url, entry, expected) =>
  expect(isAllowed(new URL(url), [entry])).toBe(expected),
);

test('a request cannot change its protocol or its Host header', () => {
  for (const request of [
    { url: 'file:///x' },
    { url: 'http://nas', headers: { Host: 'other' } },
    { url: 'http://nas', method: 'connect' },
  ])
    expect(httpRequest.safeParse(request).success).toBe(false);
});

const query = { summary: '', nouns: [], metrics: true, columns: { url: 'text', latency: 'ms', up: 'count' } } as const;

test('rows keep only declared columns, of the declared type', () => {
  expect(rowsOf(query, JSON.parse('{"url": "a", "up": 1, "extra": 2, "__proto__": {"latency": 3}}'))).toEqual([
    { url: 'a', latency: null, up: 1 },
  ]);
  expect(() => rowsOf(query, [{ up: '1' }])).toThrow('up must be a number');
  expect(() => rowsOf(query, undefined)).toThrow('must return an object');
});

test('a query that keeps failing, or has a row without a value, is reported until it recovers', async () => {
  let result;
  const release = { manifest: { name: 'web', queries: { check: { ...query, metrics: true } } } };
  const instance = new Instance(
    release,
    new Uint8Array(0),
    { query: async () => result },
    { behaviour: {}, log: () => undefined },
  );
  const reasons = [];
  for (result of ['broken', 'broken', [{ url: 'a', up: 1 }, { url: 'b' }], [{ url: 'a', up: 0 }], []]) {
    instance.collectMetrics();
    await new Promise(setImmediate);
    reasons.push(instance.missingMetrics);
  }
  expect(reasons).toEqual([undefined, expect.stringContaining('check failed'), 'b has no value', undefined, undefined]);
});

test('metrics use base units and have one sample for each subject', () => {
  const rows = rowsOf(query, [
    { url: 'a', up: 0 },
    { url: 'a', latency: 250, up: 1 },
  ]);
  expect(samplesOf('web', 'web-check', query, rows)).toMatchObject([
    { name: 'robonet_plugin_web_check_latency_seconds', value: 0.25, labels: { plugin: 'web', url: 'a' } },
    { name: 'robonet_plugin_web_check_up', value: 1 },
  ]);
});
