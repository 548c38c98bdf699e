import { sleep } from '#test/sim/agents/os/time.ts';
import { example, type Examples } from '../example.ts';
import { deadHolder, REFUSES_LOSS } from '../set-up.ts';

/** A machine that waits for admission. */
async function applicant(scene) {
  const machine = await scene.addMachine();
  await machine.api('status');
  const peers = [`${scene.machine('a').address}:7411`];
  const { self } = await machine.inAgent(({ node }) => node.join({ mode: 'request', mesh: null, expect: null, peers }));
  await sleep(1_000);
  return { fingerprint: self.fingerprint };
}

/** A member without data that is switched off. */
async function deadMember(scene) {
  const machine = await scene.addMember();
  await scene.switchOff(machine);
  return { node: machine.name };
}

async function withAcceptedLosses(scene) {
  const input = await deadHolder(scene);
  const { losses } = await scene.run('approvals.losses', { method: 'forget', input });
  return { ...input, acceptLosses: losses.map(({ id }) => id) };
}

/** The store has not counted its copies since the member joined. */
async function spareDevice(scene) {
  const { node } = await deadMember(scene);
  return { node, remote: true, acceptLosses: [`objects:store@${scene.aid(node)}`] };
}

const outsider = async (scene) => (await scene.addMachine()).name;

export const api: Examples = {
  'members.holdings': { node: 'd' },
  'members.revert-node': (scene) => ({ node: scene.aid('a'), since: Date.now() }),
  'members.dependants': (scene) => ({ node: scene.aid('a') }),
  init: example({ name: 'other' }, { from: outsider, isLast: true }),
  join: example((scene) => ({ mode: 'request', peers: [`${scene.machine('a').address}:7411`] }), {
    from: outsider,
    isLast: true,
  }),
  'members.set-remote': [
    example(
      { node: 'e', remote: false },
      { after: (scene) => scene.run('members.set-remote', { node: 'e', remote: true }) },
    ),
    example(spareDevice, { isLast: true }),
  ],
  invite: [example({ label: 'new' }), example({ remote: true })],
  invitations: {},
  'revoke-invitation': async (scene) => ({ tokenId: (await scene.run('invite', { label: 'spare' })).tokenId }),
  approve: [
    example(applicant, { isLast: true }),
    example(async (scene) => ({ ...(await applicant(scene)), replaces: (await deadHolder(scene)).node }), REFUSES_LOSS),
  ],
  deny: example(applicant, { isLast: true }),
  close: [example(deadMember, { isLast: true }), example(deadHolder, REFUSES_LOSS)],
  forget: [
    example(deadMember, { isLast: true }),
    example(deadHolder, REFUSES_LOSS),
    example(withAcceptedLosses, { accepts: /photos/, isLast: true }),
  ],
  leave: example({}, REFUSES_LOSS),
  trust: { node: 'c' },
  ping: { node: 'c' },
};

export const peer: Examples = {
  'members.own-holdings': {},
  'members.has-called': { operation: '1', device: 'c' },
};
