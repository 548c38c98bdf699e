/**
 * Reports to the coordinator which thresholds this node exceeds, and when its problems change. A healthy node sends
 * nothing.
 */
import type { Platform } from '#agent/platform/feature.ts';
import { hasFailedFeature } from '#agent/platform/health/health.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { AlertStore } from './alert-store.ts';
import type { MeshWatch } from './mesh-watch.ts';
import type { Breach, Rule } from './records.ts';
import { rulesOf, ThresholdTracker } from './rules.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';

export class Reporter {
  readonly #platform: Platform;
  readonly #store: AlertStore;
  readonly #mesh: MeshWatch;
  #breaches: readonly Breach[] = [];
  /** The digest of the problems that the coordinator knows. Undefined while this node is the coordinator. */
  #reportedDigest: string | undefined = '';
  /** A digest of the exceeded thresholds that the coordinator last received, and when they were sent. */
  #sent = { digest: '', at: -Infinity };
  #isSubscribed = false;

  constructor(platform: Platform, store: AlertStore, mesh: MeshWatch) {
    this.#platform = platform;
    this.#store = store;
    this.#mesh = mesh;
    this.#subscribe();
  }

  tick(): void {
    this.#subscribe();
    // The coordinator examines its own node in each evaluation.
    if (this.#mesh.coordinator?.self === true) {
      this.#reportedDigest = undefined;
      return;
    }
    const digest = this.#mesh.problems.ownDigest();
    if (digest !== this.#reportedDigest)
      void this.#send(true).then((isSent) => {
        if (isSent) this.#reportedDigest = digest;
      });
  }

  /**
   * Subscribes to this node's metric samples, unless that is done or the metrics feature has failed. Alerts must keep
   * working without that feature, to report its failure.
   */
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
          if (this.#breaches.length > 0 || hadBreaches || isNamed || !this.#mesh.hasLeader)
            void this.#sendBreaches(rules);
        }),
      () => {
        this.#isSubscribed = false;
      },
    );
  }

  /**
   * Reports the exceeded thresholds to the coordinator. A remote device sends only changes that can begin or end an
   * alert, and an occasional repeat.
   */
  async #sendBreaches(rules: readonly Rule[]): Promise<void> {
    const { members, clock } = this.#platform;
    const due = this.#breaches.filter(({ rule, forMs }) =>
      rules.some((each) => each.name === rule && forMs >= each.forMs),
    );
    const { aid, incarnation } = this.#mesh.coordinator ?? {};
    const digest = JSON.stringify([aid, incarnation, due.map(({ rule, subjects }) => [rule, subjects])]);
    const at = clock.mono();
    const isKnown = digest === this.#sent.digest && at - this.#sent.at < LIMITS.remoteReportMs;
    if (isKnown && isRemote(members.self())) return;
    if (await this.#send(false)) this.#sent = { digest, at };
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
      // The coordinator also polls the nodes, and reports a node that does not respond.
      log('debug', `alerts: ${messageOf(error)}`);
      return false;
    }
  }
}
