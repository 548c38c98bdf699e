/** Three voters, written to from this process through the local API: HTTP on a UNIX socket, with kept connections. */
import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { LoopbackMesh, NODES } from '#bench/loopback-mesh.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { type Deciders, measureWrites, VALUE_BYTES } from './deciders.ts';

const VALUE = 'x'.repeat(VALUE_BYTES);
const REPEAT_MS = 20;

/** Starts three roboNet voters with their state in `folder`, which must be on the disk that is measured. */
export async function startRobonet(folder: string, program?: string, firstPort?: number): Promise<Deciders> {
  const mesh = new LoopbackMesh(folder, program, firstPort);
  // The agent closes a connection that is idle for five seconds.
  const agent = new Agent({ keepAlive: true, timeout: 4_000 });
  await mesh.start();
  const sockets = NODES.map((_, node) => mesh.client(node).path);
  const put = (node: number, key: string): Promise<void> =>
    post(agent, sockets[node], JSON.stringify({ key, value: VALUE }));
  const leader = async (): Promise<number> => {
    const name = async (): Promise<string | undefined> =>
      (await mesh.client(0).call('status', {})).mesh?.leader ?? undefined;
    return NODES.indexOf((await waitFor('there is a leader', { withinMs: 60_000 }, name)).value);
  };
  return {
    pids: mesh.pids,
    async load(inFlight, ms) {
      const node = await leader();
      return measureWrites(inFlight, ms, (key) => put(node, key));
    },
    async loseLeader(signal) {
      const lost = await leader();
      const at = performance.now();
      mesh.killAgent(lost, signal);
      const writtenAt: number[] = [];
      // As for etcd, the write is repeated and the first success counts.
      for (; writtenAt.length === 0; await sleep(REPEAT_MS))
        put((lost + 1) % NODES.length, 'after').then(
          () => writtenAt.push(performance.now()),
          () => undefined,
        );
      mesh.killAgent(lost, 'SIGCONT');
      return Math.min(...writtenAt) - at;
    },
    async stop() {
      agent.destroy();
      await mesh.stop();
    },
  };
}

function post(agent: Agent, socketPath: string | undefined, body: string): Promise<void> {
  return new Promise((resolve, reject) => {
    request({ agent, socketPath, method: 'POST', path: '/v1/kv.put' }, (response) => {
      const parts: Buffer[] = [];
      response.on('data', (part: Buffer) => parts.push(part)).on('error', reject);
      response.on('end', () =>
        response.statusCode === 200 ? resolve() : reject(new Error(Buffer.concat(parts).toString())),
      );
    })
      .on('error', reject)
      .end(body);
  });
}
