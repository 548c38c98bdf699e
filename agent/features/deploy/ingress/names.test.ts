import { isSubnetEdge } from '#core/terminal/address.ts';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:tls';
import { decode, encode } from 'dns-packet';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { constrainedAuthority, issueCertificate, withScope } from '#agent/platform/http/certificate.ts';
import { uncoveredHosts } from './certificates.ts';
import { answerQuery } from './dns.ts';
import { LOCAL_SCOPE } from './public/https.ts';
import { Responder, TICK_MS } from './responder.ts';

const NAME = 'web.local';

/** Responders on one link, as `[address, tag, isChosen, isFallback]`. */
function link(...hosts) {
  const sent = [];
  let now = 0;
  const responders = hosts.map(([address, tag, isChosen, isFallback = false]) => {
    const responder = new Responder(
      address,
      tag,
      (packet) => {
        sent.push({ address, now, ...decode(encode(packet)) });
        for (const each of responders) each.receive(decode(encode(packet)), { address, port: 5353 }, now);
      },
      undefined,
      () => isFallback,
    );
    if (isChosen !== undefined) responder.set(new Map([[NAME, isChosen]]), now);
    return responder;
  });
  const run = (ms) => {
    for (const end = now + ms; now < end; now += TICK_MS) for (const each of responders) each.tick(now);
    return now;
  };
  return { responders, sent, run };
}

test('three probes come before two announcements, and nodes of one mesh do not conflict', () => {
  const { responders, sent, run } = link(['10.0.0.1', 'mesh', true], ['10.0.0.2', 'mesh', false]);
  const now = run(5_000);
  const of = (address) => sent.filter((each) => each.address === address).map((each) => `${each.type} ${each.now}`);
  expect(of('10.0.0.1')).toEqual(['query 0', 'query 250', 'query 500', 'response 750', 'response 1750']);
  expect(of('10.0.0.2')).toHaveLength(3);
  responders[1].set(new Map([[NAME, true]]), now);
  run(TICK_MS);
  expect(sent.at(-1).answers[0]).toMatchObject({ name: NAME, data: '10.0.0.2', flush: true, ttl: 5 });
});

test('the later address wins simultaneous probes, and the name is defended until it is given up', () => {
  const { responders, sent, run } = link(['10.0.0.9', 'one', true], ['10.0.0.10', 'two', true]);
  const now = run(30_000);
  expect(responders.map((each) => each.holderOf(NAME))).toEqual(['10.0.0.10', null]);
  expect(sent.filter(({ type, address }) => type === 'response' && address === '10.0.0.9')).toEqual([]);
  responders[1].set(new Map(), now);
  run(12_000);
  expect(responders[0].holderOf(NAME)).toBeNull();
});

test('one of two meshes keeps a fallback name, and leaves it to a card for as long as that wants it', () => {
  const { responders, run } = link(
    ['10.0.0.8', 'one', true, true],
    ['10.0.0.9', 'two', true, true],
    ['10.0.0.1', 'card'],
  );
  const owners = () => responders.map((each) => each.holderOf(NAME) === null);
  const now = run(30_000);
  expect(owners()).toEqual([false, true, false]);
  responders[2].set(new Map([[NAME, true]]), now);
  run(1_000);
  expect(owners()).toEqual([false, false, true]);
  const later = run(30_000);
  expect(owners()).toEqual([false, false, true]);
  responders[2].set(new Map(), later);
  run(15_000);
  expect(owners().filter(Boolean)).toHaveLength(1);
});

test('the local authority vouches for private addresses only, and that of release 0.4 with its second certificate', async () => {
  const accepts = async ({ cert, key }, host, ca = cert) => {
    const server = createServer(issueCertificate(cert + key, [host], Date.now()), (socket) => socket.end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const client = connect({
      host: '127.0.0.1',
      port: server.address().port,
      ca,
      checkServerIdentity: () => undefined,
    });
    const [{ status }] = await Promise.allSettled([once(client, 'secureConnect')]);
    client.destroy();
    server.close();
    return status === 'fulfilled';
  };
  const present = constrainedAuthority(LOCAL_SCOPE);
  const earlier = constrainedAuthority(['local', 'internal']);
  const second = withScope(earlier.cert + earlier.key, LOCAL_SCOPE);
  expect(withScope(present.cert + present.key, LOCAL_SCOPE)).toBeUndefined();
  expect(await accepts(earlier, '10.0.0.1')).toBe(false);
  const inside = [NAME, '10.0.0.1', '172.31.0.1', '192.168.1.1'];
  for (const host of [...inside, '172.32.0.1', '192.0.2.1', '2001:db8::1', 'bank.example']) {
    expect(await accepts(present, host), host).toBe(inside.includes(host));
    expect(await accepts(earlier, host, second), host).toBe(inside.includes(host));
  }
});

test('DNS answers published names, has no AAAA for them, and resolves nothing else', async () => {
  const resolve = (host) => (host === 'web.internal' ? '10.0.0.1' : undefined);
  const ask = (name, type = 'A') =>
    decode(answerQuery(encode({ type: 'query', id: 7, questions: [{ name, type }] }), resolve));
  expect(ask('WEB.internal')).toMatchObject({
    id: 7,
    rcode: 'NOERROR',
    answers: [{ name: 'WEB.internal', data: '10.0.0.1' }],
  });
  expect(ask('web.internal', 'AAAA')).toMatchObject({ rcode: 'NOERROR', answers: [] });
  expect([ask('other.internal').rcode, ask('example.org').rcode]).toEqual(['NXDOMAIN', 'REFUSED']);
  const query = encode({ type: 'query', questions: [{ name: 'web.internal', type: 'A' }] });
  const damage = fc.array(fc.tuple(fc.nat(query.length - 1), fc.nat(255)), { maxLength: 4 });
  const survives = (edits) => {
    const bytes = Buffer.from(query);
    for (const [at, value] of edits) bytes[at] = value;
    return (answerQuery(bytes, resolve)?.length ?? 0) < 512;
  };
  await fc.assert(fc.property(damage, survives), { seed: 1, numRuns: 2_000 });
});

test("the mesh's certificate vouches only for its own names", async () => {
  const { cert, key } = constrainedAuthority([NAME]);
  const verdict = async (name) => {
    const server = createServer(issueCertificate(cert + key, [name], Date.now()), (socket) => socket.end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const socket = connect({ host: '127.0.0.1', port: server.address().port, servername: name, ca: cert });
    return once(socket, 'secureConnect')
      .then(() => 'trusted', String)
      .finally(() => (socket.destroy(), server.close()));
  };
  expect(new X509Certificate(cert).ca).toBe(true);
  expect(await verdict(NAME)).toBe('trusted');
  expect(await verdict('printer.local')).toContain('permitted subtree violation');
});

test("an owner's certificate must cover each domain, or else one of the name's hosts", () => {
  const { cert, key } = constrainedAuthority([NAME]);
  const uncovered = (host, domains) =>
    uncoveredHosts(new X509Certificate(issueCertificate(cert + key, [host], Date.now()).cert), {
      name: 'web',
      domains,
    });
  expect(uncovered(NAME, [])).toEqual([]);
  expect(uncovered('other.example', [])).toEqual([NAME, 'web.internal']);
  expect(uncovered('*.home.example', ['web.home.example', 'web.example'])).toEqual(['web.example']);
});

test('the first and last address of a network cannot float', () => {
  expect(
    ['10.0.0.0', '10.0.0.1', '10.0.0.255', '10.0.1.255'].map((address) => isSubnetEdge(address, '10.0.0.7/23')),
  ).toEqual([true, false, false, true]);
});
