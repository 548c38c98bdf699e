import { revocation } from '#agent/features/cluster/operations/public/revocation.ts';
import { sleep } from '#test/sim/agents/os/time.ts';
import { example, type Examples } from '../example.ts';

/** It has no signature, so its steps have the rights of its caller. */
async function unsigned(scene) {
  const { name, role, key } = await scene.addOperator(scene.fresh('lee'), 'user');
  return { kind: revocation.name, input: { operator: { name, role, key }, adoptions: [] }, acceptLosses: [] };
}

/** An operation of the owner's on b, which waits for an approval. */
async function waiting(scene) {
  const { id } = await scene.call(scene.ownerAt('b'), 'operations.start', await unsigned(scene));
  await scene.until(() => scene.openRequests().length > 0, 5_000);
  return { id, node: 'b' };
}

/** Starts an operation whose first step fails, because the request names no valid key. */
async function stopped(scene) {
  const request = await unsigned(scene);
  request.input.operator.key = scene.fresh('invalid');
  const { id } = await scene.call(scene.ownerAt('b'), 'operations.start', request);
  await sleep(500);
  return { id, node: 'b' };
}

export const api: Examples = {
  'operations.list': {},
  'operations.prepare': {},
  'operations.start': unsigned,
  'operations.follow': example(waiting, { isEndless: true }),
  'operations.resume': stopped,
  'operations.cancel': waiting,
};

export const peer: Examples = {
  'operations.start-here': unsigned,
  'operations.control-here': example(async (scene) => ({ id: (await waiting(scene)).id, action: 'cancel' }), {
    from: 'c',
    to: 'b',
  }),
  'operations.stand-by': example(
    {},
    {
      body: async (scene) => {
        const signature = { id: '0'.repeat(12), key: '0'.repeat(64), value: 'A'.repeat(86) };
        return [Buffer.from(JSON.stringify({ ...(await unsigned(scene)), signature, privateData: '' }))];
      },
      fails: /is not what was signed/,
    },
  ),
  'operations.list-here': {},
  'operations.poll': example(async (scene) => ({ id: (await stopped(scene)).id, cursor: null, revision: 0 }), {
    to: 'b',
  }),
};
