import { createNodeCrypto } from '#core/node/crypto.ts';
import { encodeEndorsement, endorsementMessage } from '#mesh/approvals/endorsement.ts';
import { decodeRequestEntry } from '#mesh/approvals/request.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { newSigner } from '../callers.ts';
import { example, type Examples } from '../example.ts';

const operator = (scene) => ({ name: scene.fresh('kim'), role: 'admin', key: formatPublicKey(newSigner().publicKey) });

/** A request of b's that waits for a person. */
async function waitingRequest(scene) {
  const { request } = await scene.runAsMember('approvals.add-operator', operator(scene));
  return { request };
}

/** The owner's signature that cancels a request. */
async function cancellation(scene) {
  const { request } = await waitingRequest(scene);
  const { entry } = await scene.call(scene.ownerAt('b'), 'approvals.entry', { request });
  const { digest } = decodeRequestEntry(createNodeCrypto(), new Uint8Array(Buffer.from(entry, 'base64url'))).request;
  const { signer } = scene.owner;
  const signature = await signer.sign(endorsementMessage('cancel', digest));
  const endorsement = encodeEndorsement({ action: 'cancel', digest, key: signer.publicKey, signature });
  return { endorsement: Buffer.from(endorsement).toString('base64url') };
}

export const api: Examples = {
  'approvals.all-dependants': (scene) => ({ node: scene.aid('c') }),
  'approvals.preview': { kind: 'set-admission', admission: 'open' },
  'approvals.request': { name: 'tasks.revoke-skill', input: { skill: 'camera' }, nodes: ['a'] },
  'approvals.request-permit': example({ ticket: 'unknown' }, { fails: /ticket is unknown/ }),
  'approvals.losses': { method: 'members.holdings', input: { node: 'd' } },
  'approvals.entry': waitingRequest,
  'approvals.endorse': cancellation,
  'approvals.cancel': waitingRequest,
  'approvals.denials': {},
  'approvals.operators': {},
  'approvals.add-operator': operator,
  'approvals.revoke-operator': async (scene) => {
    const { name, role, key } = await scene.addOperator(scene.fresh('lee'), 'user');
    return { name, role, key };
  },
  drill: { nodes: ['a'] },
  'set-admission': example(
    { admission: 'open' },
    { after: (scene) => scene.run('set-admission', { admission: 'approve' }) },
  ),
  'set-quorum': (scene) => ({ command: 'wipe', quorum: scene.voters }),
  answer: example(async (scene) => ({ ...(await waitingRequest(scene)), approves: false }), { from: 'a' }),
  policy: {},
  request: waitingRequest,
  log: {},
};
