/** Tells the coordinator which thresholds this node exceeds, and when its problems change. A healthy node sends nothing. */
import type { Platform } from '#agent/platform/feature.ts';
import { hasFailedFeature } from '#agent/platform/health/health.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { AlertStore } from './alert-store.ts';
import type { MeshWatch } from './mesh-watch.ts';
import type { Breach } from './records.ts';
import { rulesOf, ThresholdTracker } from './rules.ts';

export class Reporter {
  readonly #platform: Platform;
  readonly #store: AlertStore;
  readonly #mesh: MeshWatch;
  #breaches: readonly Breach[] = [];
  #reportedDigest = '';
  #isSubscribed = false;

  constructor(platform: Platform, store: AlertStore, mesh: MeshWatch) {
    this.#platform = platform;
    this.#store = store;
    this.#mesh = mesh;
    this.#subscribe();
  }

  tick(): void {
    this.#subscribe();
    const digest = this.#mesh.problems.ownDigest();
    if (digest !== this.#reportedDigest)
      void this.#send(true).then((isSent) => {
        if (isSent) this.#reportedDigest = digest;
      });
  }

  /** Alerts must work while the metrics feature does not, to report just that. */
  #subscribe(): void {
    const { members, use } = this.#platform;
    if (this.#isSubscribed || hasFailedFeature(members.self(), 'metrics')) return;
    this.#isSubscribed = true;
    const thresholds = new ThresholdTracker();
    use('metrics').then(
      (metrics) =>
        metrics.onSample((reading, details, parts) => {
          const self = members.self().aid;
          const rules = rulesOf(this.#store.settings).filter(({ on }) => on?.includes(self) ?? true);
          const hadBreaches = this.#breaches.length > 0;
          this.#breaches = thresholds.update(rules, reading, details, parts);
          const isNamed = this.#store
            .list()
            .some(({ state, nodes }) => state === 'firing' && nodes.some(({ aid }) => aid === self));
          // Without a leader, the coordinator may hold an unsaved alert about this node.
          if (this.#breaches.length > 0 || hadBreaches || isNamed || !this.#mesh.hasLeader) void this.#send(false);
        }),
      () => {
        this.#isSubscribed = false;
      },
    );
  }

  async #send(hasNewProblems: boolean): Promise<boolean> {
    const { members, rpc, log } = this.#platform;
    const { coordinator } = this.#mesh;
    const { read = false, own = false } = members.self().access?.rights ?? {};
    if (coordinator === undefined || !(read || own)) return false;
    try {
      await rpc.call(coordinator.aid, 'alerts.report', { breaches: [...this.#breaches], hasNewProblems });
      return true;
    } catch (error) {
      // The coordinator also asks by itself, and reports a node that does not answer.
      log('debug', `alerts: ${messageOf(error)}`);
      return false;
    }
  }
}
