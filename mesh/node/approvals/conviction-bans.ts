/** Requests a ban for each member that is convicted of equivocation. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { orderOf } from '#mesh/ledger/governed.ts';
import type { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { ApprovalRequests } from './approval-requests.ts';

interface Dependencies {
  readonly replica: LogReplica;
  readonly evidence: EvidenceRegistry;
  readonly requests: ApprovalRequests;
}

export class ConvictionBans {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.evidence.convicted.on(() => this.banConvicted());
    deps.replica.votersChanged.on(() => {
      // A voter can be banned only after it has been removed from the voters.
      this.banConvicted();
    });
  }

  /** On the leader, requests a ban of each convicted member. Every voter that has verified the proof approves automatically (SECU-10). */
  banConvicted(): void {
    const mesh = this.#node.mesh;
    if (mesh === null || !mesh.log.decides || this.#node.health.contested !== null) return;
    for (const [text, { proof, digest, place }] of this.#deps.evidence.convictions) {
      const member = mesh.registry.members.get(text);
      const isAsked = [...mesh.approvals.requests.values()].some(
        ({ phase, order }) =>
          phase === 'open' &&
          order.operation === 'member-convict' &&
          order.targets.some((target) => bytesEqual(target, proof.aid)),
      );
      if (member === undefined || member.voter || isAsked) continue;
      const { binding } = this.#node.peers.get(text)?.established ?? { binding: null };
      const change = {
        kind: 'bar',
        aid: proof.aid,
        cause: 'equivocation',
        evidence: digest,
        binding:
          binding !== null && (binding.kind === 'otp' || binding.kind === 'tpm')
            ? { kind: binding.kind, digest: binding.digest }
            : null,
        reason: `it signed two different things for ${place}`,
        by: this.#node.self.aid,
        certificate: null,
      } as const;
      this.#deps.requests.propose(orderOf(change, 'member-convict'), change.reason, {
        person: false,
        done: () => undefined,
      });
    }
  }
}
