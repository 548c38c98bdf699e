/** The voters feature inside the running agent. */
import type { Platform, Service } from '#agent/platform/feature.ts';

export function start({ node }: Platform): Service<'voters'> {
  return {
    api: {
      'add-voter': ({ node: reference, witness }) => node.addVoter(reference, witness),
      'remove-voter': ({ node: reference }) => node.removeVoter(reference),
      'repair-quorum': ({ reason, plan }) => node.repairQuorum(reason, plan),
      'follow-log': ({ node: reference, plan }) => node.follow(reference, plan),
    },
  };
}
