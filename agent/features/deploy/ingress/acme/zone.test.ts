import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { decode, encode } from 'dns-packet';
import { expect, onTestFinished, test, vi } from 'vitest';
import { answerQuery } from '#agent/features/deploy/ingress/dns.ts';
import { findZone, targetsOf } from './zone.ts';

const machine = vi.hoisted(() => ({ router: '' }));
vi.mock('node:dns/promises', async (original) => {
  const dns = await original();
  class Resolver extends dns.Resolver {
    constructor(options) {
      super(options);
      this.setServers([machine.router]);
    }

    setServers([address]) {
      super.setServers([address.replace(/^(\w+)\.invalid:53$/, '127.0.0.1:$1')]);
    }
  }
  // The name server PORT.invalid is at that port on loopback.
  return { ...dns, Resolver, lookup: async (address) => ({ address, family: 4 }) };
});

/** Where `sectionsFor` returns nothing, it responds as a node does. */
async function serve(sectionsFor) {
  const socket = createSocket('udp4', (bytes, { port, address }) => {
    const { id, questions } = decode(bytes);
    const sections = sectionsFor(questions[0]);
    const response = sections && encode({ id, type: 'response', questions, ...sections });
    socket.send(response || answerQuery(bytes, () => undefined), port, address);
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void socket.close());
  return socket.address().port;
}

test('a zone that the router forwards to the mesh is found through its parent, and parking is no target', async () => {
  const delegation = (name, port) => [{ type: 'NS', name, data: `${port}.invalid` }];
  let data = 'uixie.porkbun.com';
  const own = await serve(({ name }) => ({ answers: [{ type: 'CNAME', name, data }] }));
  const parent = await serve(() => ({ authorities: delegation('home.test', own) }));
  const router = await serve(
    ({ name, type }) => name === 'test' && type === 'NS' && { answers: delegation(name, parent) },
  );
  machine.router = `127.0.0.1:${router}`;
  const zone = await findZone('home.test');
  expect([zone.name, await targetsOf(zone, 'a.home.test')]).toEqual(['home.test', []]);
  data = 'blog.test';
  expect(await targetsOf(zone, 'a.home.test')).toEqual(['blog.test']);
  await expect(findZone('other.test')).rejects.toThrow('knows no zone');
});
