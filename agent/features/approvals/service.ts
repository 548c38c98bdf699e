/** The approvals feature inside the running agent. */
import type { Platform, Service } from '#agent/platform/feature.ts';

export function start({ node }: Platform): Service<'approvals'> {
  return {
    api: {
      drill: ({ nodes, reason }) => node.drill(nodes, reason),
      'set-admission': ({ admission }) => node.setAdmission(admission),
      'set-quorum': ({ command, quorum }) => node.setQuorum(command, quorum),
      answer: ({ request, approves, reason }) => node.answerRequest(request, approves, reason),
      request: ({ request }) => node.highRiskRequest(request),
      policy: () => node.policy(),
      log: () => node.log().map((entry) => Buffer.from(entry).toString('base64url')),
    },
    // A drill exercises approval and rollout; the step itself does nothing.
    wire: { 'turn.drill': () => new Uint8Array(0) },
  };
}
