/** Commits this voter's trust scores for other members when they have changed enough. */
import { type Millis, NEVER } from '#core/time/time.ts';
import { admissionOf } from '#mesh/admission/admission-kind.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { makeScoreReport } from '#mesh/admission/score-report.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';

interface Dependencies {
  readonly proposals: Proposals;
}

export class ScoreReporter {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  #serial = 0;
  #nextAt: Millis;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    this.#nextAt = node.now.mono + LIMITS.scoreReportMs;
  }

  get wakeAt(): Millis {
    return this.#node.mesh?.isVoter(this.#node.self.text) === true && this.#node.options.choosesVoters !== false
      ? this.#nextAt
      : NEVER;
  }

  tick(): void {
    const { mesh, now, crypto, self } = this.#node;
    if (now.mono < this.#nextAt || this.#node.options.choosesVoters === false) return;
    this.#nextAt = now.mono + LIMITS.scoreReportMs;
    if (mesh === null || !mesh.isVoter(self.text) || !mesh.log.proposes) return;
    const scores = this.#news(mesh);
    if (scores.length === 0) return;
    this.#serial += 1;
    const report = { meshId: mesh.id, by: self.aid, incarnation: self.boot.incarnation, serial: this.#serial, scores };
    this.#deps.proposals.commit({ kind: 'scores', report: makeScoreReport(crypto, self.signKey, report) });
  }

  /**
   * Returns this voter's scores that differ from those in the log by at least one step. If they do not fit one entry,
   * returns the largest changes.
   */
  #news(mesh: MeshState): readonly { readonly aid: Uint8Array; readonly score: number }[] {
    const logged = mesh.registry.scores.reports.get(this.#node.self.text)?.scores;
    const moved = [...mesh.registry.members.values()].flatMap((member) => {
      const { aid, text } = member;
      const peer = this.#node.peers.get(text);
      if (peer === undefined) return [];
      // Skip a verified or invited remote device: none of its rights depends on its score, and each report goes to the
      // whole fleet.
      if (peer.isRemote && !mesh.registry.strict && admissionOf(member) !== 'unattended') return [];
      const { score } = peer.trust;
      const by = Math.abs(score - (logged?.get(text) ?? 0));
      return by >= ADMISSION_LIMITS.scoreStep ? [{ aid, score, by }] : [];
    });
    return moved.sort((a, b) => b.by - a.by).slice(0, ADMISSION_LIMITS.scoresPerEntryMax);
  }
}
