/** What one turn of the event loop says to a peer is one frame, however its calls are answered. */
import * as fs from 'node:fs';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { BYTES, type Shape } from '#core/msgpack/shape.ts';
import type { HardwareBinding } from '#mesh/hcth/hardware-binding.ts';
import type { DiskCalls } from '#core/node/disk.ts';
import { createMemoryNetwork } from '#mesh/transport/memory.ts';
import type { Connection, Transport } from '#mesh/transport/transport.ts';
import { RpcMethod } from '#mesh/wire/rpc-method.ts';
import { createMeshNode } from './create-mesh-node.ts';
import type { MeshNode } from './mesh-node.ts';

const unbound: HardwareBinding = {
  kind: 'none',
  digest: new Uint8Array(32),
  secret: new Uint8Array(32),
  facts: new Map(),
};
const folders: string[] = [];
const nodes: MeshNode[] = [];

/** The same transport, whose writes are counted. */
function counted(transport: Transport, onWrite: () => void): Transport {
  const count = (connection: Connection): Connection =>
    new Proxy(connection, {
      get(target, name) {
        if (name === 'write') onWrite();
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  return {
    listen: (address, accept) => transport.listen(address, (connection) => accept(count(connection))),
    dial: (address, events) =>
      transport.dial(address, { ...events, connected: (connection) => events.connected(count(connection)) }),
  };
}

/** Two linked nodes; the writes of each, counted when all that belongs to the linking is said. */
async function pair(): Promise<{
  founder: MeshNode;
  device: MeshNode;
  aid: string;
  writes: { founder: number; device: number };
}> {
  const network = createMemoryNetwork();
  const writes = { founder: 0, device: 0 };
  const start = async (name: 'founder' | 'device'): Promise<MeshNode> => {
    const stateDirectory = mkdtempSync(join(tmpdir(), 'robonet-turns-'));
    folders.push(stateDirectory);
    const transport = counted(network.machine(name), () => {
      writes[name] += 1;
    });
    const node = createMeshNode({ stateDirectory, binding: unbound, name, port: 0, listenHosts: [name], transport });
    nodes.push(node);
    await node.start();
    return node;
  };
  const founder = await start('founder');
  await founder.found({ name: 'attic', admission: 'token', trustProfile: 'home' });
  const { token } = await founder.invite({ role: 'member', uses: 1, expiresInMs: 3_600_000, label: null });
  const device = await start('device');
  await device.join({ mode: 'token', token, peers: [`founder:${founder.port}`] });
  await founder.verify('device');
  const aid = founder.status().self.aid;
  const until = performance.now() + 5_000;
  let before = -1;
  while (before !== writes.founder + writes.device || device.status().nodes.some((node) => node.liveness !== 'up')) {
    if (performance.now() > until) throw new Error('the link did not become quiet within 5 s');
    before = writes.founder + writes.device;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  writes.founder = 0;
  writes.device = 0;
  return { founder, device, aid, writes };
}

afterEach(async () => {
  for (const node of nodes.splice(0)) await node.stop();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
});

const BODY = Uint8Array.of(1, 2, 3);

describe('the calls of one turn', () => {
  it('go out as one frame and are answered by one, when all are answered at once', async () => {
    const { founder, device, aid, writes } = await pair();
    founder.handle('echo', (body) => body);
    await Promise.all(Array.from({ length: 5 }, () => device.request(aid, 'echo', BODY, 2_000)));
    expect(writes).toEqual({ device: 1, founder: 1 });
  });

  it('are answered by one frame, when some answers wait for promises of this turn', async () => {
    const { founder, device, aid, writes } = await pair();
    founder.handle('echo', (body) => body);
    founder.handle('later', async (body) => {
      await Promise.resolve();
      return body;
    });
    const answers = await Promise.all([
      ...Array.from({ length: 3 }, () => device.request(aid, 'echo', BODY, 2_000)),
      device.request(aid, 'later', BODY, 2_000),
    ]);
    expect(answers.map((answer) => [...answer])).toEqual(answers.map(() => [...BODY]));
    expect(writes).toEqual({ device: 1, founder: 1 });
  });

  it('are answered when no handler is there, or one throws, or one calls back meanwhile', async () => {
    const { founder, device, aid, writes } = await pair();
    const back = device.status().self.aid;
    device.handle('echo', (body) => body);
    const returned: Promise<Uint8Array>[] = [];
    founder.handle('throws', () => {
      throw new Error('not today');
    });
    founder.handle('calls', (body) => {
      returned.push(founder.request(back, 'echo', body, 2_000));
      return body;
    });
    const [nothing, throws, calls] = await Promise.allSettled([
      device.request(aid, 'nothing', BODY, 2_000),
      device.request(aid, 'throws', BODY, 2_000),
      device.request(aid, 'calls', BODY, 2_000),
    ]);
    expect([nothing.status, throws.status, calls.status]).toEqual(['rejected', 'rejected', 'fulfilled']);
    expect(await Promise.all(returned)).toEqual([BODY]);
    // The three answers and the call back are one frame; its answer is the device's second.
    expect(writes).toEqual({ device: 2, founder: 1 });
  });
});

describe('verbs', () => {
  const number: Shape<number> = { write: (writer, value) => writer.int(value), read: (reader) => reader.uint() };
  const text: Shape<string> = { write: (writer, value) => writer.str(value), read: (reader) => reader.str(64) };

  it('carry values by position; what one end does not understand, or accept, comes back as a refusal', async () => {
    const { founder, device, aid } = await pair();
    founder.serve(new RpcMethod('double', number, number), (question) => question * 2);
    founder.serve(new RpcMethod('later', number, number), async (question) => question + 1);
    founder.serve(new RpcMethod('bytes', number, BYTES), (question) => new Uint8Array(question));
    const ask = <Question, Answer>(
      name: string,
      question: Shape<Question>,
      answer: Shape<Answer>,
      value: Question,
    ): Promise<Answer> => device.ask(aid, new RpcMethod(name, question, answer), value, 2_000);
    expect(await Promise.all([ask('double', number, number, 300), ask('later', number, number, 7)])).toEqual([600, 8]);
    const refusal = (words: string): unknown =>
      expect.objectContaining({ code: 'RN-MESH-022', message: expect.stringContaining(words) });
    await expect(ask('double', text, number, 'three hundred')).rejects.toEqual(refusal('the request is malformed'));
    await expect(ask('double', number, text, 300)).rejects.toEqual(refusal('the response cannot be read'));
    await expect(ask('bytes', number, BYTES, 300_000)).rejects.toEqual(refusal('the response has 300'));
    // Nothing of what was refused is left in a frame that follows.
    expect(await ask('double', number, number, 1)).toBe(2);
  });
});

describe('what is commanded in one turn', () => {
  it('is decided together: the disk confirms once for all of it', async () => {
    const stateDirectory = mkdtempSync(join(tmpdir(), 'robonet-turns-'));
    folders.push(stateDirectory);
    let confirmations = 0;
    const disk: DiskCalls = {
      ...fs,
      fdatasyncSync: (file) => {
        confirmations += 1;
        fs.fdatasyncSync(file);
      },
    };
    const node = createMeshNode({
      stateDirectory,
      binding: unbound,
      name: 'founder',
      port: 0,
      listenHosts: ['127.0.0.1'],
      disk,
    });
    nodes.push(node);
    await node.start();
    await node.found({ name: 'attic', admission: 'token', trustProfile: 'home' });
    const before = { confirmations, commit: node.status().mesh?.commitIndex ?? 0 };
    const invited = await Promise.all(
      Array.from({ length: 50 }, async (_, at) =>
        node.invite({ role: 'member', uses: 1, expiresInMs: 3_600_000, label: String(at) }),
      ),
    );
    expect(new Set(invited.map(({ tokenId }) => tokenId)).size).toBe(50);
    expect(node.status().mesh?.commitIndex).toBe(before.commit + 50);
    expect(confirmations - before.confirmations).toBeLessThan(5);
    await node.stop();
    // All of it is there at the next start.
    const again = createMeshNode({
      stateDirectory,
      binding: unbound,
      name: 'founder',
      port: 0,
      listenHosts: ['127.0.0.1'],
    });
    nodes.push(again);
    await again.start();
    expect(again.status().mesh?.commitIndex).toBe(before.commit + 50);
  });
});
