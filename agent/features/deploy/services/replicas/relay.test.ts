import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { serveTunnel } from '#agent/platform/calls/tunnel.ts';
import { bind } from '#agent/platform/workloads/ports.ts';
import { connectForRelay, Relay } from './relay.ts';

const placed = (node, containers) => ({ replicas: [{ node, version: '1' }], versions: { 1: { containers } } });
const PLACEMENTS = {
  proxy: placed('a', { nginx: { networks: ['web'] } }),
  stranger: placed('a', { main: {} }),
  wiki: placed('b', { web: { networks: ['web', 'back'] }, db: { networks: ['back'] } }),
};
const serverParts = {
  records: { placementOf: (name) => PLACEMENTS[name] ?? { replicas: [], versions: {} } },
  platform: {
    members: { self: () => ({ aid: 'b' }) },
    workloads: { containers: { addressOf: async () => '127.0.0.1' } },
  },
};
const request = { client: 'proxy', name: 'wiki', container: 'web', port: 1 };

test.each([
  ['a container on another network', 'a', { container: 'db' }],
  ['a client on no shared network', 'a', { client: 'stranger' }],
  ['a node that does not run the client', 'c', {}],
  ['a container that does not exist', 'a', { container: 'constructor' }],
])('a connection is refused for %s', (_case, from, change) =>
  expect(connectForRelay(serverParts, from, { ...request, ...change })).rejects.toThrow('runs no container'),
);

describe('the relay', () => {
  const peerOn = (node, container = 'web') => ({
    names: [container],
    shared: { service: 'wiki', container, clients: ['nginx'], isRelayed: true, node },
  });

  /** The backend answers once its client has sent everything. */
  async function start(peer = peerOn('b')) {
    const backend = createServer({ allowHalfOpen: true }, (socket) => {
      let received = '';
      socket.on('data', (bytes) => {
        received += bytes;
      });
      socket.on('end', () => socket.end(`got ${received}`));
      socket.on('error', () => undefined);
    }).listen(0, '127.0.0.1');
    await once(backend, 'listening');
    const nodes = { isOnline: () => true, nameOf: (node) => node };
    const open = vi.fn(async function* (_node, _name, input, context) {
      yield* serveTunnel(await connectForRelay(serverParts, 'a', input), context);
    });
    const platform = {
      clock: { mono: () => 0 },
      machine: { use: () => ({ open: bind }) },
      streams: { open },
      workloads: {
        containers: { namesAt: async (_service, virtual) => (virtual === '198.19.0.7' ? ['web', 'db'] : []) },
      },
    };
    const relay = new Relay({ platform, nodes });
    onTestFinished(() => {
      relay.close();
      backend.close();
    });
    const { port, source } = await relay.serve('proxy', [peer]);
    const dial = (from = source, to = backend.address().port) =>
      connect({ host: `127.${to >> 8}.0.7`, port, localAddress: `${from}.${to & 255}`, allowHalfOpen: true });
    return { relay, dial, nodes, open };
  }

  test('carries both directions to their ends', async () => {
    const { dial } = await start();
    expect(await text(dial().end('hello'))).toBe('got hello');
  });

  test("serves none of the node's own programs", async () => {
    const { dial, open } = await start();
    await expect(text(dial('127.0.1'))).rejects.toThrow('ECONNRESET');
    expect(open).not.toHaveBeenCalled();
  });

  test('resets a connection to a closed port, which is no problem of the mesh', async () => {
    const { dial, relay } = await start();
    await expect(text(dial(undefined, 1))).rejects.toThrow('ECONNRESET');
    expect(relay.problems()).toEqual([]);
  });

  test('reports a connection that the other node declines, until one succeeds', async () => {
    const { dial, relay } = await start(peerOn('b', 'db'));
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    expect(relay.problems()).toMatchObject([{ text: expect.stringContaining('proxy cannot connect to wiki on b') }]);
    await relay.serve('proxy', [peerOn('b')]);
    await text(dial().end());
    expect(relay.problems()).toEqual([]);
  });

  test('fails a connection to an offline node at once', async () => {
    const { dial, nodes, open } = await start();
    nodes.isOnline = () => false;
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
    expect(open).not.toHaveBeenCalled();
  });

  test('resets the connections to a failed node once the peer runs on another', async () => {
    const { dial, relay, nodes, open } = await start();
    const outcome = text(dial());
    await vi.waitFor(() => expect(open).toHaveBeenCalled());
    nodes.isOnline = () => false;
    await relay.serve('proxy', [peerOn('c')]);
    relay.resetAbandoned();
    await expect(outcome).rejects.toThrow('ECONNRESET');
  });
});
