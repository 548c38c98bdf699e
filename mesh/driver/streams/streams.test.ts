import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { TOPIC_LIMITS } from '#mesh/pubsub/limits.ts';
import { STREAM_LIMITS } from '#mesh/streams/limits.ts';
import { createTcpTransport } from '#mesh/transport/tcp.ts';
import { createMeshNode } from '../create-mesh-node.ts';

const EMPTY = new Uint8Array(0);
const root = mkdtempSync(join(tmpdir(), 'robonet-streams-'));
const connections = [];
const eventually = (check) => vi.waitFor(check, { timeout: 30_000 });
const endpoint = (name) => ({ name, access: 'read' });
let founder, device;

async function start(name) {
  const tcp = createTcpTransport();
  const transport = {
    ...tcp,
    listen: (address, accept) =>
      tcp.listen(address, (connection) => accept(connections[connections.push(connection) - 1])),
  };
  const binding = {
    kind: 'soft',
    digest: new Uint8Array(32),
    secret: new Uint8Array(32),
    facts: new Map([['serial', name]]),
  };
  const node = createMeshNode({
    stateDirectory: join(root, name),
    binding,
    name,
    port: 0,
    listenHosts: ['127.0.0.1'],
    transport,
  });
  await node.start();
  node.streams.serve(endpoint('echo'), async (_request, stream) => {
    for await (const message of stream) await stream.write(message);
  });
  return node;
}

beforeAll(async () => {
  founder = await start('founder');
  await founder.found({ name: 'attic', admission: 'approve', trustProfile: 'home' });
  const { token } = await founder.invite({ role: 'member', uses: 1, expiresInMs: 3_600_000, label: null });
  device = await start('device');
  await device.join({ mode: 'token', token, peers: [`127.0.0.1:${founder.port}`] });
  await eventually(() => Promise.all([founder.ping('device'), device.ping('founder')]));
}, 60_000);

afterAll(async () => {
  await device.stop();
  await founder.stop();
  rmSync(root, { recursive: true, force: true });
});

describe('topics', { timeout: 60_000 }, () => {
  it('deliver from every member, including this node', async () => {
    const publishers = [founder, device].map((node) => node.topics.declare(endpoint('news')));
    const got = {};
    const subscription = founder.topics.subscribe(endpoint('news'), (message, { from }) => {
      got[from] = message[0];
    });
    await subscription.ready;
    publishers.forEach((publisher, index) => publisher.publish(Uint8Array.of(index)));
    await eventually(() => expect(got).toEqual({ [founder.status().self.aid]: 0, [device.status().self.aid]: 1 }));
    subscription.close();
    await eventually(() => expect(publishers.map((publisher) => publisher.stats().subscribers)).toEqual([0, 0]));
  });

  it('drop the oldest messages of a burst, and both ends count them', async () => {
    const publisher = device.topics.declare(endpoint('burst'));
    const got = [];
    const subscription = founder.topics.subscribe(
      endpoint('burst'),
      (message) => void got.push(Number(Buffer.from(message))),
      {
        from: () => [device.status().self.aid],
      },
    );
    await subscription.ready;
    for (let index = 1; index <= 5_000; index += 1) publisher.publish(Buffer.from(String(index)));
    await eventually(() => expect(got.at(-1)).toBe(5_000));
    expect(got).toHaveLength(TOPIC_LIMITS.queuedMessagesMax);
    expect([subscription.dropped, publisher.stats().dropped]).toEqual([5_000 - got.length, 5_000 - got.length]);
    subscription.close();
  });
});

describe('streams', { timeout: 60_000 }, () => {
  it("deliver a handler's error after its messages", async () => {
    device.streams.serve(endpoint('fail'), async (request, stream) => {
      await stream.write(request);
      throw new Fault('RN-MESH-001', 'the disk is full', { next: 'Free some space.' });
    });
    const stream = founder.streams.open('device', endpoint('fail'), Uint8Array.of(7));
    expect(await stream.read()).toEqual(Uint8Array.of(7));
    await expect(stream.read()).rejects.toMatchObject({
      code: 'RN-MESH-001',
      message: 'device: the disk is full',
      next: 'Free some space.',
    });
  });

  it('abort the handler when the client cancels', async () => {
    const aborted = vi.fn();
    device.streams.serve(endpoint('wait'), async (_request, stream) => {
      await stream.write(EMPTY);
      aborted(await once(stream.signal, 'abort'));
    });
    const controller = new AbortController();
    const stream = founder.streams.open('device', endpoint('wait'), EMPTY, controller.signal);
    await stream.read();
    controller.abort(new Error('enough'));
    await expect(stream.read()).rejects.toThrow('enough');
    await eventually(() => expect(aborted).toHaveBeenCalled());
  });

  it('refuse an unknown stream, a missing right and an oversized message', async () => {
    for (const node of ['device', 'founder'])
      await expect(founder.streams.open(node, endpoint('nothing'), EMPTY).read()).rejects.toMatchObject({
        code: 'RN-MESH-173',
      });
    const handler = vi.fn();
    founder.streams.serve({ name: 'work', access: 'work' }, handler);
    for (const access of ['work', 'read'])
      await expect(device.streams.open('founder', { name: 'work', access }, EMPTY).read()).rejects.toMatchObject({
        code: 'RN-MESH-030',
      });
    expect(handler).not.toHaveBeenCalled();
    expect(() =>
      founder.streams.open('device', endpoint('echo'), new Uint8Array(STREAM_LIMITS.messageBytesMax + 1)),
    ).toThrow(/exceeds the limit/);
  });

  it.each(['device', 'founder'])('carry 20 MB to %s and back while the connection is reset', async (node) => {
    const stream = founder.streams.open(node, endpoint('echo'), EMPTY);
    const sent = createHash('sha256');
    const received = createHash('sha256');
    const writing = (async () => {
      for (let index = 0; index < 50; index += 1) {
        const message = randomBytes(400_000);
        sent.update(message);
        await stream.write(message);
        if (index === 20) for (const connection of connections.splice(0)) connection.destroy();
      }
      stream.end();
    })();
    for await (const message of stream) received.update(message);
    await writing;
    expect(received.digest('hex')).toBe(sent.digest('hex'));
    await eventually(() => expect([founder.streams.count, device.streams.count]).toEqual([0, 0]));
  });
});
