/**
 * Caches the reports of remote devices, whose links may be slow and metered. A remote device notifies the leader when
 * its report changes.
 */
import { systemClock } from '#agent/platform/time/clock.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { NodeReport } from '../public/schemas.ts';

/**
 * A cached report is valid for this fraction of the time since its node's work last changed, so that caching delays a
 * stage of an update only slightly.
 */
const AGE_SHARE = 0.25;

interface Known {
  readonly work: string;
  readonly changedAt: number;
  readonly report: Promise<NodeReport | undefined>;
  /**
   * The monotonic time of the response. Infinity while the request is pending, and -Infinity once the report has
   * expired.
   */
  answeredAt: number;
  isMissing: boolean;
}

export class RemoteReports {
  readonly #known = new Map<string, Known>();
  /** Each node's last report, and the monotonic time at which the node first failed to respond after it. */
  readonly #responses = new Map<string, { readonly report: NodeReport; missedAt?: number }>();

  /**
   * Returns a node's cached report, or calls `ask` for a new one. `work` must differ whenever the node has restarted or
   * its assignments have changed.
   */
  get(node: string, work: string, ageMsMax: number, ask: () => Known['report']): Known['report'] {
    const now = systemClock.mono();
    const last = this.#known.get(node);
    const changedAt = last?.work === work ? last.changedAt : now;
    const validMs = Math.min(
      Math.max(LIMITS.responseMsMax, AGE_SHARE * (now - changedAt)),
      last?.isMissing === true ? LIMITS.remoteResponseMsMax : ageMsMax,
    );
    if (last?.work === work && now - last.answeredAt < validMs) return last.report;
    const report = ask().then((response) => {
      known.isMissing = response === undefined;
      if (known.answeredAt === Infinity) known.answeredAt = systemClock.mono();
      return this.#bridged(node, response);
    });
    report.catch(() => this.expire(node));
    const known: Known = { work, changedAt, report, answeredAt: Infinity, isMissing: true };
    this.#known.set(node, known);
    return report;
  }

  /** Returns the last report of each remote device, except those that have failed to respond since. */
  latest(): readonly { readonly node: string; readonly report: NodeReport }[] {
    return [...this.#responses].flatMap(([node, { report, missedAt }]) =>
      missedAt === undefined ? { node, report } : [],
    );
  }

  expire(node: string): void {
    const known = this.#known.get(node);
    if (known !== undefined) known.answeredAt = -Infinity;
  }

  /**
   * Records a response, and returns the node's last report in place of a missing one for a limited time. A short outage
   * of its link must not make a remote device unavailable for an update.
   */
  #bridged(node: string, report: NodeReport | undefined): NodeReport | undefined {
    if (report !== undefined) this.#responses.set(node, { report });
    const last = this.#responses.get(node);
    if (report !== undefined || last === undefined) return report;
    last.missedAt ??= systemClock.mono();
    return systemClock.mono() - last.missedAt < LIMITS.remoteOutageMsMax ? last.report : undefined;
  }
}
