/** Reuses the reports of remote devices, whose links may be slow and metered. A device tells the leader when its report changes. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { NodeReport } from '../public/schemas.ts';

/** A report lasts for this share of the time since its device's work changed, so a stage of an update ends little later. */
const AGE_SHARE = 0.25;

interface Known {
  readonly work: string;
  readonly changedAt: number;
  readonly report: Promise<NodeReport | undefined>;
  /** Infinity until then, and -Infinity once it has expired. */
  answeredAt: number;
  isMissing: boolean;
}

export class RemoteReports {
  readonly #known = new Map<string, Known>();
  /** By node, its last response, and when it first missed one since. */
  readonly #responses = new Map<string, { readonly report: NodeReport; missedAt?: number }>();

  /** `work` differs whenever the device has restarted or has other assignments. */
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

  /** Without the devices that have missed a response since. */
  latest(): readonly { readonly node: string; readonly report: NodeReport }[] {
    return [...this.#responses].flatMap(([node, { report, missedAt }]) =>
      missedAt === undefined ? { node, report } : [],
    );
  }

  expire(node: string): void {
    const known = this.#known.get(node);
    if (known !== undefined) known.answeredAt = -Infinity;
  }

  /** A short outage of its link must not make a device unavailable for an update. */
  #bridged(node: string, report: NodeReport | undefined): NodeReport | undefined {
    if (report !== undefined) this.#responses.set(node, { report });
    const last = this.#responses.get(node);
    if (report !== undefined || last === undefined) return report;
    last.missedAt ??= systemClock.mono();
    return systemClock.mono() - last.missedAt < LIMITS.remoteOutageMsMax ? last.report : undefined;
  }
}
