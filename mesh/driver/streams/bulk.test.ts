import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { blockHeader } from '#mesh/streams/bulk.ts';
import { createTcpTransport } from '#mesh/transport/tcp.ts';
import { createMeshNode } from '../create-mesh-node.ts';
import { BulkInbox } from './bulk-inbox.ts';
import { BulkSender } from './bulk-sender.ts';

const ENDPOINT = { name: 'source', access: 'member' };
const MB = 1_000_000;
const DATA = randomBytes(MB);
const eventually = (check) => vi.waitFor(check, { timeout: 30_000 });
/** Both connections carry some messages, and the largest fit no frame of the link. */
const messageAt = (index) => DATA.subarray(index % 500, (index % 500) + [10, 250_000, 900_000][index % 3]);

async function start(name, transport) {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'robonet-bulk-'));
  const zeros = new Uint8Array(32);
  const binding = { kind: 'soft', digest: zeros, secret: zeros, facts: new Map([['serial', name]]) };
  const node = createMeshNode({ stateDirectory, binding, name, port: 0, listenHosts: ['127.0.0.1'], transport });
  await node.start();
  onTestFinished(() => node.stop().then(() => rmSync(stateDirectory, { recursive: true })));
  return node;
}

async function transfer(credentialsOf = (credentials) => credentials) {
  const tcp = createTcpTransport();
  const channel = { bytes: 0, isClosed: false, onBytes: () => true };
  const dialBulk = (address, credentials, events) => {
    channel.redial = (others) => tcp.dialBulk(address, credentials, others);
    channel.cut = tcp.dialBulk(address, credentialsOf(credentials), {
      space: events.space,
      filled: (count) => {
        channel.bytes += count;
        if (channel.onBytes(events.space())) events.filled(count);
      },
      closed: () => {
        channel.isClosed = true;
        events.closed();
      },
    });
    return channel.cut;
  };
  const sender = await start('sender', tcp);
  const receiver = await start('receiver', { ...tcp, dialBulk });
  await sender.found({ name: 'home', admission: 'approve', trustProfile: 'home' });
  const { token } = await sender.invite({ role: 'member', uses: 1, expiresInMs: 3_600_000, label: null });
  await receiver.join({ mode: 'token', token, peers: [`127.0.0.1:${sender.port}`] });
  await eventually(() => receiver.ping('sender'));
  sender.streams.serve(ENDPOINT, async (_request, stream) => {
    for (let index = 0; ; index += 1) await stream.write(messageAt(index));
  });
  const stream = receiver.streams.open('sender', ENDPOINT, new Uint8Array(0));
  let next = 0;
  const readUntil = async (isDone) => {
    for (; !isDone(); next += 1) expect(messageAt(next).equals(await stream.read())).toBe(true);
  };
  const readMore = (count) => {
    const end = next + count;
    return readUntil(() => next === end);
  };
  return { sender, receiver, channel, readUntil, readMore };
}

test.each([true, false])('a fast transfer moves to the bulk channel and keeps its order (AES: %s)', async (aes) => {
  const { channel, readUntil } = await transfer((credentials) => ({ ...credentials, aes }));
  await readUntil(() => channel.bytes > 5 * MB);
  const filled = vi.fn();
  await new Promise((closed) => channel.redial({ space: () => new Uint8Array(8), filled, closed }));
  await readUntil(() => channel.bytes > 10 * MB);
  expect(filled).not.toHaveBeenCalled();
  expect(channel.isClosed).toBe(false);
});

test.each([
  ['breaks', (channel) => channel.cut()],
  ['falls silent', (channel) => Object.assign(channel, { onBytes: () => false })],
  ['changes a byte', (channel) => Object.assign(channel, { onBytes: (space) => space.fill(1, 4, 8) })],
])('the link takes over from a channel that %s', async (_name, damage) => {
  const { channel, readUntil, readMore } = await transfer();
  await readUntil(() => channel.bytes > MB);
  damage(channel);
  await readMore(50);
  await eventually(() => expect(channel.isClosed).toBe(true));
});

test('a connection with another key gets nothing', async () => {
  const { channel, readUntil, readMore } = await transfer((credentials) => ({ ...credentials, key: randomBytes(32) }));
  await readUntil(() => channel.isClosed);
  await readMore(20);
  expect(channel.bytes).toBe(0);
});

test.each([
  ['sender', 'receiver'],
  ['receiver', 'sender'],
])('the channel ends when the %s quarantines the %s', async (judge, suspect) => {
  const { channel, readUntil, readMore, ...nodes } = await transfer();
  await readUntil(() => channel.bytes > MB);
  const before = channel.bytes;
  nodes[judge].restrict(new Map([[nodes[suspect].status().self.aid, 'quarantine']]));
  readMore(100).catch(() => undefined);
  await vi.waitFor(() => expect(channel.isClosed).toBe(true), { timeout: 8_000 });
  expect(channel.bytes - before).toBeLessThan(5 * MB);
});

test('a key opens one connection, and the sender then answers no other', () => {
  const sender = new BulkSender();
  const id = randomBytes(16);
  const key = randomBytes(32);
  sender.expect('peer', { id, key, aes: true, sha256: true });
  const acceptor = sender.acceptor();
  acceptor.opened(id.toString('hex'), { destroy: vi.fn() });
  expect([acceptor.keyOf(id.toString('hex')), sender.acceptor()]).toEqual([undefined, undefined]);
  sender.closeAll();
});

test('blocks that no digest claims close the channel', () => {
  const dial = vi.fn(() => vi.fn());
  const inbox = new BulkInbox(true, dial);
  const [{ space, filled }] = dial.mock.calls[0];
  for (let count = 0; count < 68; count += 1) {
    expect(inbox.isOpen).toBe(true);
    space().set(blockHeader(messageAt(1)));
    filled(4);
    filled(space().length);
  }
  expect(inbox.isOpen).toBe(false);
});
