/**
 * Two members of a mesh over one real link: Noise, batched frames, link chain, checkpoints, strict scanning. The body is a
 * known shape encoded by position. The client is a member that has just joined, with default settings.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LONG_RUN_FLAGS } from '#agent/runtime/engine-settings.ts';
import { assert } from '#core/errors/assert.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { HardwareBinding } from '#mesh/hcth/hardware-binding.ts';
import { RpcMethod } from '#mesh/wire/rpc-method.ts';
import { ENGINE_FLAGS } from '#scripts/executable/engine-flags.ts';
import type { WireSystem } from '../system.ts';
import { payloadShape } from './payload-shape.ts';

const ECHO = new RpcMethod('bench.echo', payloadShape, payloadShape);
const TIMEOUT_MS = 30_000;
const unbound: HardwareBinding = { kind: 'none', digest: new Uint8Array(32), secret: new Uint8Array(32), facts: new Map() };

export const robonet: WireSystem = {
  name: 'roboNet',
  security: 'authenticated, encrypted, hash-chained',
  engineFlags: [...ENGINE_FLAGS, ...LONG_RUN_FLAGS],
  async serve() {
    const { node, remove } = await startNode('server');
    await node.found({ name: 'bench', admission: 'token', trustProfile: 'home' });
    node.serve(ECHO, (payload) => payload, 'read');
    const { token } = await node.invite({ role: 'member', uses: 4, expiresInMs: 600_000, label: null });
    return {
      address: { token, port: node.port },
      async close() {
        await node.stop();
        remove();
      },
    };
  },
  async connect(address) {
    const { token, port } = address as { token: string; port: number };
    const { node, remove } = await startNode('client');
    await node.join({ mode: 'token', token, peers: [`127.0.0.1:${String(port)}`] });
    const server = node.status().nodes.find((candidate) => !candidate.self);
    assert(server !== undefined, 'the founder is a member');
    return {
      call: (payload) => node.ask(server.aid, ECHO, payload, TIMEOUT_MS),
      async close() {
        await node.stop();
        remove();
      },
    };
  },
};

async function startNode(name: string): Promise<{ node: MeshNode; remove: () => void }> {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'robonet-bench-'));
  const node = createMeshNode({ stateDirectory, binding: unbound, name, port: 0, listenHosts: ['127.0.0.1'] });
  await node.start();
  return { node, remove: () => rmSync(stateDirectory, { recursive: true, force: true }) };
}
