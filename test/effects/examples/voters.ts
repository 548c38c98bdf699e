import { messageOf } from '#agent/features/cluster/voters/public/rejoin.ts';
import { hex } from '#core/bytes/bytes.ts';
import { example, type Examples } from '../example.ts';

const NO_LOST_QUORUM = /leader|quorum|voters/;

/** The owner's signature for a plan that c does not have, since no log was repaired. */
async function consent(scene) {
  const { signer } = scene.owner;
  const terms = { leader: scene.aid('a'), followers: [{ aid: scene.aid('c'), plan: 'plan', challenge: 'earlier' }] };
  const signature = Buffer.from(await signer.sign(messageOf(terms))).toString('base64url');
  return { ...terms, key: hex(signer.publicKey), signature };
}

export const api: Examples = {
  'add-voter': example(async (scene) => ({ node: (await scene.addMember()).name }), { isLast: true }),
  'remove-voter': example(
    async (scene) => {
      await scene.run('add-voter', { node: 'c' }).catch(() => undefined);
      return { node: 'c' };
    },
    { isLast: true },
  ),
  'repair-quorum': example({ reason: 'the others are lost' }, { fails: NO_LOST_QUORUM }),
  'follow-log': example({ node: 'a' }, { fails: /nothing to follow/ }),
  'voters.plan-rejoin': { node: 'a' },
  'voters.rejoin': consent,
};

export const peer: Examples = {
  'voters.plan-here': (scene) => ({ leader: scene.aid('c') }),
  'voters.follow-here': example(consent, { to: 'c', fails: /not for its present plan/ }),
};
