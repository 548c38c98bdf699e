import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { serveTunnel } from '#agent/platform/calls/tunnel.ts';
import { bind } from '#agent/platform/workloads/ports.ts';
import { SPEC_FORMAT } from '../public/spec.ts';
import { Relay } from './relay.ts';
import { frameOf } from './relay-datagrams.ts';
import { connectForRelay, OUTSIDE_THE_MESH } from './relay-target.ts';

vi.mock('#agent/features/deploy/ingress/public/lans.ts', () => ({ lansOf: () => [{ address: '127.0.0.1' }] }));

const placed = (node, containers) => ({ replicas: [{ node, version: '1' }], versions: { 1: { containers } } });
const PLACEMENTS = {
  proxy: placed('a', { nginx: { networks: ['web'] } }),
  stranger: placed('a', { main: {} }),
  wiki: placed('b', {
    web: {
      networks: ['web', 'back'],
      ports: [
        { host: 8_000, container: 80 },
        { host: 514, container: 514, protocol: 'udp', address: '192.0.2.2' },
        { host: 8_125, container: 8_125, protocol: 'udp' },
      ],
    },
    db: { networks: ['back'], ports: [{ host: 5_432, container: 5_432, address: '127.0.0.1' }] },
  }),
};
const placementOf = (name) => PLACEMENTS[name] ?? { replicas: [], versions: {} };
const partsOfServer = (addressOf = async () => '127.0.0.1', aid = 'b') => ({
  records: { placementOf, definitions: { local: new Map() } },
  publisher: { hasProxyOn: async () => false },
  local: { running: () => [] },
  nodes: { replicasOf: (name) => placementOf(name).replicas },
  platform: { members: { self: () => ({ aid }) }, workloads: { containers: { addressOf } } },
});
const request = { client: 'proxy', name: 'wiki', container: 'web', port: 1 };

test.each([
  ['a container on another network', 'a', { container: 'db' }],
  ['a client on no shared network', 'a', { client: 'stranger' }],
  ['a client on no shared network that sends UDP', 'a', { client: 'stranger', protocol: 'udp' }],
  ['a node that does not run the client', 'c', {}],
  ['a container that does not exist', 'a', { container: 'constructor' }],
])('a connection is refused for %s', (_case, from, change) =>
  expect(connectForRelay(partsOfServer(), from, { ...request, ...change })).rejects.toThrow('runs no container'),
);

describe('a port of the node', () => {
  // UDP sends nothing before its first datagram.
  const open = (from, port, protocol) =>
    connectForRelay(partsOfServer(), from, { client: 'stranger', name: 'wiki', port, protocol });

  test.each([
    ['is not published', 'a', 22, 'tcp'],
    ['is published only on loopback', 'a', 5_432, 'tcp'],
    ['is published with the other protocol', 'a', 8_000, 'udp'],
  ])('is refused if it %s', (_case, ...words) => expect(open(...words)).rejects.toThrow('does not publish'));

  describe('without a replica', () => {
    /** Returns how `c` responds to a request for a port that wiki publishes on `b`. */
    async function response(port, protocol, change = {}) {
      const spec = { containers: { web: { ports: [{ host: port, container: 1, protocol }] } } };
      const parts = { ...partsOfServer(undefined, 'c'), ...change };
      parts.records.definitions.local.set('wiki', { value: { spec } });
      const connection = await connectForRelay(parts, 'a', { client: 'stranger', name: 'wiki', port, protocol });
      onTestFinished(() => void connection.destroy());
      return once(connection, 'connect').then(
        () => 'connected',
        ({ message }) => message,
      );
    }

    async function listen(protocol, host = '127.0.0.1') {
      const socket = await bind({ protocol, host, port: 0 });
      onTestFinished(() => void socket.close());
      return socket.address().port;
    }

    test.each(['tcp', 'udp'])('is not connected to a program outside the mesh, for %s', async (protocol) => {
      expect(await response(await listen(protocol), protocol)).toBe(OUTSIDE_THE_MESH);
    });

    test('does not send UDP to the LAN if no program listens there', async () => {
      expect(await response(await listen('udp', '127.0.0.53'), 'udp')).toBe('wiki does not run on this node');
    });

    test("is connected to the node's proxy", async () => {
      expect(await response(await listen('tcp'), 'tcp', { publisher: { hasProxyOn: async () => true } })).toBe(
        'connected',
      );
    });

    test('is connected to another app that has the port, or to one that is still stopping', async () => {
      const host = await listen('tcp');
      const assignment = { name: 'other', spec: { containers: { web: { ports: [{ host, container: 1 }] } } } };
      expect(await response(host, 'tcp', { local: { running: () => [{ assignment }] } })).toBe('connected');
    });
  });

  test('is open only to a node that runs the client', async () => {
    (await open('a', 514, 'udp')).destroy();
    await expect(open('c', 514, 'udp')).rejects.toThrow('does not publish');
  });
});

test('a UDP stream ends once its container has another address', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const addresses = ['127.0.0.1', '127.0.0.2'];
  const parts = partsOfServer(async () => addresses.shift());
  const target = await connectForRelay(parts, 'a', { ...request, protocol: 'udp' });
  vi.advanceTimersByTime(1_000);
  target.write(frameOf({ flow: '127.1.1.2', payload: Buffer.from('secret') }));
  expect(await once(target, 'error')).toMatchObject([{ message: 'wiki has a new address' }]);
});

describe('the relay', () => {
  const peerOn = (node, container = 'web') => ({
    names: [container],
    shared: { service: 'wiki', container, clients: ['nginx'], isRelayed: true, node },
  });

  /** The TCP backend answers once its client has sent everything. The UDP backend answers each datagram. */
  async function start(peer = peerOn('b'), server = partsOfServer()) {
    const backend = createServer({ allowHalfOpen: true }, (socket) => {
      let received = '';
      socket.on('data', (bytes) => {
        received += bytes;
      });
      socket.on('end', () => socket.end(`got ${received}`));
      socket.on('error', () => undefined);
    }).listen(0, '127.0.0.1');
    await once(backend, 'listening');
    const udpBackend = await bind({ protocol: 'udp', host: '127.0.0.1', port: 0 });
    udpBackend.on('message', (bytes, from) => udpBackend.send(`${bytes} from ${from.port}`, from.port, from.address));
    const udpPort = udpBackend.address().port;
    const nodes = {
      isOnline: () => true,
      nameOf: (node) => node,
      find: () => ({ incarnation: 1, capabilities: { agentVersion: '1.0.0' } }),
      reports: () => async () => ({ specFormat: SPEC_FORMAT }),
    };
    const open = vi.fn(async function* (_node, _name, input, context) {
      yield* serveTunnel(await connectForRelay(server, 'a', input), context);
    });
    const containers = { guardsRelay: vi.fn(async () => true) };
    const platform = {
      clock: { mono: () => 0 },
      members: { self: () => ({ capabilities: { agentVersion: '1.0.0' } }) },
      machine: { use: () => ({ open: bind }) },
      streams: { open },
      workloads: { containers },
    };
    const relay = new Relay({ platform, nodes });
    onTestFinished(() => {
      relay.close();
      backend.close();
      udpBackend.close();
    });
    const serve = async (served) => (await relay.serve('proxy', [served], [])).peers[0].shared.relay;
    const ports = await serve(peer);
    // As after the firewall's translation, a client's own port is that of its destination.
    const dial = (to = backend.address().port, { tcp } = ports) =>
      connect({ host: '127.0.0.1', port: tcp, localAddress: '127.1.1.2', localPort: to, allowHalfOpen: true });
    const udpClient = async (address, { udp } = ports) => {
      const socket = createSocket('udp4').bind(udpPort, address);
      onTestFinished(() => void socket.close());
      await once(socket, 'listening');
      return async (message) => {
        socket.send(message, udp, '127.0.0.1');
        return String((await once(socket, 'message'))[0]);
      };
    };
    return { relay, serve, dial, udpClient, udpPort, nodes, open, containers, backend };
  }

  test('carries both directions to their ends', async () => {
    const { dial } = await start();
    expect(await text(dial().end('hello'))).toBe('got hello');
  });

  test('carries the datagrams of several clients in one stream, and gives each its own port and replies', async () => {
    const { udpClient, open } = await start();
    const one = await udpClient('127.1.1.2');
    const two = await udpClient('127.1.2.2');
    const replies = [...(await Promise.all([one('a'), two('b')])), await one('c')].map((reply) =>
      reply.split(' from '),
    );
    expect(replies.map(([message]) => message)).toEqual(['a', 'b', 'c']);
    expect(replies.map(([, port]) => port === replies[0][1])).toEqual([true, false, true]);
    expect(open).toHaveBeenCalledOnce();
  });

  test('sends datagrams to the new node of a peer that has moved', async () => {
    const { udpClient, serve, open } = await start();
    const ask = await udpClient('127.1.1.2');
    await ask('a');
    await serve(peerOn('c'));
    await ask('b');
    expect(open.mock.calls.map(([node]) => node)).toEqual(['b', 'c']);
  });

  test("serves nobody before the service's firewall has closed it to the node's programs", async () => {
    const { dial, open, containers } = await start();
    containers.guardsRelay.mockResolvedValue(false);
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    expect(open).not.toHaveBeenCalled();
  });

  test.each([
    ['is of the previous release', { specFormat: 7 }, 'got hello'],
    ['does not respond', undefined, 'ECONNRESET'],
  ])('uses a published port directly only if that agent says so: one that %s', async (_case, report, expected) => {
    const { relay, dial, nodes, open, backend } = await start();
    nodes.reports = () => async () => report;
    const { port } = backend.address();
    const ports = { first: port, count: 1, protocol: 'tcp', address: '127.0.0.1', service: 'wiki', node: 'b' };
    const { relayed } = await relay.serve('proxy', [], [ports]);
    const client = dial(port, relayed[0].relay);
    expect(await text(report === undefined ? client : client.end('hello')).catch(({ code }) => code)).toBe(expected);
    expect(open).not.toHaveBeenCalled();
  });

  test.each([
    ['says that the mesh does not have it', OUTSIDE_THE_MESH, true, 'got hello'],
    ['says so, but the address is not its own', OUTSIDE_THE_MESH, false, 'ECONNRESET'],
    ['refuses it for another cause', 'ECONNREFUSED', true, 'ECONNRESET'],
  ])(
    'uses the LAN for a published port only at the word of its node: one that %s',
    async (_case, refused, mayBeOutside, expected) => {
      const { relay, dial, open, backend } = await start();
      open.mockImplementation(async function* () {
        yield { refused };
      });
      const { port } = backend.address();
      const ports = { first: port, count: 1, protocol: 'tcp', address: '127.0.0.1', service: 'wiki', node: 'b' };
      const { relayed } = await relay.serve('proxy', [], [{ ...ports, mayBeOutside }]);
      const client = dial(port, relayed[0].relay);
      client.setTimeout(2_000, () => client.end('nothing'));
      expect(await text(expected === 'got hello' ? client.end('hello') : client).catch(({ code }) => code)).toBe(
        expected,
      );
      expect(relay.problems()).toEqual([]);
    },
  );

  test('resets a connection to a closed port, which is no problem of the mesh', async () => {
    const { dial, relay, backend } = await start();
    const { port } = backend.address();
    await once(backend.close(), 'close');
    await expect(text(dial(port))).rejects.toThrow('ECONNRESET');
    expect(relay.problems()).toEqual([]);
  });

  test('reports a connection that the other node declines, until one succeeds', async () => {
    const { dial, relay, serve } = await start(peerOn('b', 'db'));
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    expect(relay.problems()).toMatchObject([{ text: expect.stringContaining('proxy cannot connect to wiki on b') }]);
    await text(dial(undefined, await serve(peerOn('b'))).end());
    expect(relay.problems()).toEqual([]);
  });

  test('resets a connection to a container that is not running, as during a reboot, and reports no problem', async () => {
    const { dial, relay } = await start(
      peerOn('b'),
      partsOfServer(async () => undefined),
    );
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    expect(relay.problems()).toEqual([]);
  });

  test.each([
    ['1.0.0', false],
    ['0.9.0', true],
  ])('advises an update only if the releases differ: the other node runs %s', async (agentVersion, isAdvised) => {
    const { dial, relay, nodes } = await start(peerOn('b', 'db'));
    nodes.find = () => ({ capabilities: { agentVersion } });
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    expect(relay.problems().map((problem) => JSON.stringify(problem).includes('Update'))).toEqual([isAdvised]);
  });

  test('no longer reports a declined connection once that node is offline', async () => {
    const { dial, relay, nodes } = await start(peerOn('b', 'db'));
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    nodes.isOnline = () => false;
    expect(relay.problems()).toEqual([]);
  });

  test('no longer reports a declined connection once the peer has left that node', async () => {
    const { dial, relay, serve } = await start(peerOn('b', 'db'));
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    await serve(peerOn('c', 'db'));
    expect(relay.problems()).toEqual([]);
  });

  test('fails a connection to an offline node at once', async () => {
    const { dial, nodes, open } = await start();
    nodes.isOnline = () => false;
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    expect(open).not.toHaveBeenCalled();
  });

  test('resets the connections to a failed node once the peer runs on another', async () => {
    const { dial, relay, serve, nodes, open } = await start();
    const outcome = text(dial());
    await vi.waitFor(() => expect(open).toHaveBeenCalled());
    nodes.isOnline = () => false;
    await serve(peerOn('c'));
    relay.resetAbandoned();
    await expect(outcome).rejects.toThrow('ECONNRESET');
  });
});
