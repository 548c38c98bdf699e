/**
 * One voter of the decision benchmark, in a process of its own with its state on the disk: does what it is told over IPC, and
 * answers with a number or a text. A decision is a put to the store.
 */
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { measureWrites, VALUE_BYTES } from './deciders.ts';

/** What a voter is told. */
export type Order =
  | { readonly do: 'found' }
  | { readonly do: 'join'; readonly token: string; readonly port: number }
  | { readonly do: 'vote'; readonly name: string }
  | { readonly do: 'voters' | 'leader' }
  | { readonly do: 'load'; readonly inFlight: number; readonly ms: number }
  | { readonly do: 'decide-soon' };

const [, , name = 'voter', stateDirectory = '.'] = process.argv;
const unbound = { kind: 'none', digest: new Uint8Array(32), secret: new Uint8Array(32), facts: new Map() } as const;
const node = createMeshNode({ stateDirectory, binding: unbound, name, port: 0, listenHosts: ['127.0.0.1'] });
await node.start();

const value = new Uint8Array(VALUE_BYTES).fill(7);

/** Asks until it is decided; when that was. */
async function decideSoon(): Promise<number> {
  for (;;) {
    try {
      await node.store.put('bench/after', value);
      return Date.now();
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 5)); // nobody leads yet
    }
  }
}

async function carryOut(order: Order): Promise<string | number> {
  switch (order.do) {
    case 'found':
      await node.found({ name: 'bench', admission: 'token', trustProfile: 'home' });
      return (await node.invite({ role: 'member', uses: 9, expiresInMs: 600_000, label: null })).token;
    case 'join':
      await node.join({ mode: 'token', token: order.token, peers: [`127.0.0.1:${String(order.port)}`] });
      return 0;
    case 'vote':
      await node.addVoter(order.name, false);
      return 0;
    case 'voters':
      return node.status().mesh?.voters ?? 0;
    case 'leader':
      return node.status().mesh?.leader ?? '';
    case 'load':
      return measureWrites(order.inFlight, order.ms, async (key) => node.store.put(key, value));
    case 'decide-soon':
      return decideSoon();
  }
}

process.on('message', (order: Order) => {
  carryOut(order).then(
    (answer) => process.send?.({ answer }),
    (error: unknown) => process.send?.({ error: String(error) }),
  );
});
process.send?.({ answer: node.port });
