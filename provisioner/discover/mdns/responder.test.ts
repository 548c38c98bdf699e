import { expect, it } from 'vitest';
import { readTxt, recordsIn, recordsOf } from './records.ts';
import { Responder } from './responder.ts';
import { ServiceCache } from './service-cache.ts';

const service = { instance: 'pi', type: '_x._tcp', host: 'pi.local', port: 7_411, txt: new Map([['why', 'Küche…']]) };
const own = recordsOf(service, ['10.0.0.5', '10.0.0.6']);
const browse = [{ name: '_x._tcp.local', type: 'PTR' }];

function announced() {
  const responder = new Responder();
  responder.announce(own, 0);
  return { responder, announcement: responder.take(0) };
}

it('sets the cache-flush bit on unique records only', () => {
  expect(announced().announcement.answers.flatMap(({ type, flush }) => (flush === true ? [type] : []))).toEqual([
    'SRV',
    'TXT',
    'A',
    'A',
  ]);
});

it('merges the queries of one second into one response, and delays shared answers', () => {
  const { responder } = announced();
  for (let now = 0; now < 900; now += 10) responder.query(browse, [], now, 0);
  expect(responder.dueAt).toBe(1_000);
  expect(responder.take(1_000).answers).toHaveLength(1);
  expect(responder.dueAt).toBe(Infinity);
  responder.query(browse, [], 5_000, 0.5);
  expect(responder.dueAt).toBe(5_070);
});

it('suppresses a known answer until half its TTL has passed', () => {
  const { responder } = announced();
  responder.query(browse, [{ ...own[0]!, ttl: 2_250 }], 5_000, 0);
  expect(responder.dueAt).toBe(Infinity);
  responder.query(browse, [{ ...own[0]!, ttl: 2_249 }], 5_000, 0);
  expect(responder.dueAt).toBe(5_020);
});

it('sends all addresses when one is unknown, since the response flushes the rest', () => {
  const { responder } = announced();
  responder.query([{ name: 'pi.local', type: 'A' }], [own[3]!], 5_000, 0);
  expect(responder.take(5_000).answers).toHaveLength(2);
});

it('answers a legacy query with short TTLs and no cache-flush bit', () => {
  expect(announced().responder.legacyReply([{ name: 'pi._x._tcp.local', type: 'SRV' }]).answers).toEqual([
    { ...own[1], ttl: 10 },
  ]);
});

it('replaces cached addresses when a host announces new ones', () => {
  const { responder, announcement } = announced();
  const cache = new ServiceCache([service.type]);
  cache.absorb(recordsIn(announcement), '10.0.0.5', 'eth0', 0);
  expect(cache.list()[0]?.addresses).toEqual(['10.0.0.5', '10.0.0.6']);
  responder.announce(recordsOf(service, ['10.0.0.7']), 5_000);
  cache.absorb(recordsIn(responder.take(5_000)), '10.0.0.7', 'eth0', 5_000);
  expect(cache.list()[0]?.addresses).toEqual(['10.0.0.7']);
});

it('keeps non-ASCII text in properties', () => {
  expect(readTxt(own.flatMap((record) => (record.type === 'TXT' ? record.data : [])))).toEqual(service.txt);
});
