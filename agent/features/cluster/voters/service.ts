/** The voters feature inside the running agent. */
import type { Platform, Service } from '#agent/platform/feature.ts';
import type { SignedPairing } from './public/pairings.ts';
import { Rejoins } from './rejoining.ts';

export function start(platform: Platform): Service<'voters'> {
  const { node } = platform;
  const rejoins = new Rejoins(platform);
  return {
    api: {
      'add-voter': ({ node: reference, witness }) => node.addVoter(reference, witness),
      'remove-voter': ({ node: reference }) => node.removeVoter(reference),
      'repair-quorum': ({ reason, plan }) => node.repairQuorum(reason, plan),
      'follow-log': ({ node: reference, plan }) => node.follow(reference, plan),
      'voters.plan-rejoin': ({ node: reference }) => rejoins.plan(reference),
      'voters.rejoin': (signed) => rejoins.perform(signed),
    },
    provides: { keepPairing: (key, pairing) => rejoins.keepPairing(key, pairing) },
    rpc: {
      'voters.plan-here': ({ leader }) => rejoins.planHere(leader),
      'voters.follow-here': ({ pairings, ...signed }) =>
        rejoins.followHere(signed, pairings as readonly SignedPairing[]),
    },
  };
}
