/**
 * One voter of the decision benchmark, in a process of its own with its state on the disk: does what it is told over IPC, and
 * answers with a number or a text. A decision is an invitation made or taken back, as an operator would do it.
 */
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { LEVEL_RATES } from '#mesh/session/limits.ts';

/** What a voter is told. */
export type Order =
  | { readonly do: 'found' }
  | { readonly do: 'join'; readonly token: string; readonly port: number }
  | { readonly do: 'vote'; readonly name: string }
  | { readonly do: 'voters' | 'leader' }
  | { readonly do: 'load'; readonly inFlight: number; readonly ms: number }
  | { readonly do: 'decide-soon' };

const [, , name = 'voter', stateDirectory = '.'] = process.argv;
const rates = LEVEL_RATES.map(() => ({ framesPerSecond: 1e9, bytesPerSecond: 1e12 }));
const unbound = { kind: 'none', digest: new Uint8Array(32), secret: new Uint8Array(32), facts: new Map() } as const;
const node = createMeshNode({ stateDirectory, binding: unbound, name, port: 0, listenHosts: ['127.0.0.1'], rates, levelFloor: 3 });
await node.start();

const invite = async (): Promise<{ readonly token: string; readonly id: string }> =>
  node.invite({ role: 'member', uses: 1, expiresInMs: 600_000, label: null }).then(({ token, tokenId }) => ({ token, id: tokenId }));

/** Only what was answered as decided counts. */
async function load(voter: MeshNode, inFlight: number, ms: number): Promise<number> {
  // As many may be open as are in flight at most.
  for (const { tokenId, standing } of await voter.invitations()) if (standing === 'open') await voter.revokeInvitation(tokenId);
  let done = 0;
  const since = performance.now();
  const worker = async (): Promise<void> => {
    while (performance.now() - since < ms) {
      try {
        const { id } = await invite();
        done += 1;
        await voter.revokeInvitation(id);
        done += 1;
      } catch {
        await new Promise((resolve) => setTimeout(resolve, 5)); // another one was elected
      }
    }
  };
  await Promise.all(Array.from({ length: inFlight }, worker));
  return (done * 1_000) / (performance.now() - since);
}

/** Asks until it is decided; when that was. */
async function decideSoon(): Promise<number> {
  for (;;) {
    try {
      await invite();
      return Date.now();
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 5)); // nobody leads yet
    }
  }
}

async function carryOut(order: Order): Promise<string | number> {
  switch (order.do) {
    case 'found':
      await node.found({ name: 'bench', admission: 'token', trustProfile: 'lab' });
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
      return load(node, order.inFlight, order.ms);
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
