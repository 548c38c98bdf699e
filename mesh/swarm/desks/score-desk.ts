/**
 * What this voter thinks of the others, for the log: now and then, and only what has moved (protocol.md §2.12). A mesh whose
 * machines have been together for some days writes nothing any more.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { makeScoreReport } from '#mesh/admission/score-report.ts';
import type { SwarmCore } from '../core.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { MeshState } from '../mesh-state.ts';
import type { ScoreDoor } from '../doors/log.ts';

export class ScoreDesk implements ScoreDoor {
  readonly #core: SwarmCore;
  #serial = 0;
  #nextAt: Millis;

  constructor(core: SwarmCore) {
    this.#core = core;
    this.#nextAt = core.now.mono + LIMITS.scoreReportMs;
  }

  get wakeAt(): Millis {
    return this.#core.mesh?.isVoter(this.#core.self.text) === true && this.#core.options.choosesVoters !== false ? this.#nextAt : NEVER;
  }

  tick(): void {
    const { mesh, now, crypto, self } = this.#core;
    if (now.mono < this.#nextAt || this.#core.options.choosesVoters === false) return;
    this.#nextAt = now.mono + LIMITS.scoreReportMs;
    if (mesh === null || !mesh.isVoter(self.text) || !mesh.log.proposes) return;
    const scores = this.#news(mesh);
    if (scores.length === 0) return;
    this.#serial += 1;
    const report = { meshId: mesh.id, by: self.aid, incarnation: self.boot.incarnation, serial: this.#serial, scores };
    this.#core.rooms.decisions.commit({ kind: 'scores', report: makeScoreReport(crypto, self.signKey, report) });
  }

  /** Those that the log has otherwise; the largest changes where there are too many for one entry. */
  #news(mesh: MeshState): readonly { readonly aid: Uint8Array; readonly score: number }[] {
    const logged = mesh.registry.scores.reports.get(this.#core.self.text)?.scores;
    const moved = [...mesh.registry.members.values()].flatMap(({ aid, text }) => {
      const peer = this.#core.peers.get(text);
      if (peer === undefined) return [];
      const { score } = peer.trust;
      const by = Math.abs(score - (logged?.get(text) ?? 0));
      return by >= ADMISSION_LIMITS.scoreStep ? [{ aid, score, by }] : [];
    });
    return moved.sort((a, b) => b.by - a.by).slice(0, ADMISSION_LIMITS.scoresPerEntryMax);
  }
}
