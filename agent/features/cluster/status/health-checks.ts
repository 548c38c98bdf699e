/** Fetches the members' health reports on demand, and caches them in memory. */
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type Instant, type Millis, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { HealthReport } from './public/report.ts';
import type { Check } from './public/verdict.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

const TIMEOUT_MS = 3 * SECOND;
/**
 * The largest report requested from a node that is not yet trusted. A report must fit one frame, and frames between
 * such nodes are small.
 */
const BYTES_NEWCOMER = 3200;
const BYTES = 32_000;

interface Answer {
  readonly check: Check;
  readonly at: Instant;
  readonly incarnation: number | null;
}

/** Returns the greatest age, in milliseconds, at which a node's last report is still used. */
export type MaxAge = (node: NodeView, last: Check) => Millis;

export class HealthChecks {
  /** The codes of the mesh-wide problems that this node reports itself. */
  knownCodes: string[] = [];
  readonly #platform: Platform;
  readonly #answers = new Map<string, Answer>();
  readonly #requests = new Map<string, Promise<void>>();
  /** The earliest monotonic time since which some always-on node is known to have run without interruption. */
  #meshStartedAt: Millis;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#meshStartedAt = platform.clock.now().mono;
  }

  get meshUptimeMs(): Millis {
    return this.#platform.clock.now().mono - this.#meshStartedAt;
  }

  /**
   * Takes a node's reported uptime of the mesh into account. A laptop or a remote device runs through a blackout, so
   * its report does not count.
   */
  noteMeshUptime(node: NodeView, uptimeMs: Millis): void {
    if (node.capabilities?.sleeps !== true && !isRemote(node))
      this.#meshStartedAt = Math.min(this.#meshStartedAt, this.#platform.clock.now().mono - uptimeMs);
  }

  /**
   * Fetches new reports from the online nodes whose last report is too old. Takes at most three seconds, and never
   * rejects.
   */
  async refresh(maxAge: MaxAge, isAsked: (node: NodeView) => boolean = () => true): Promise<void> {
    const { members, clock } = this.#platform;
    // The others would refuse a remote device.
    const online = isRemote(members.self()) ? [] : members.online().filter(({ self }) => !self);
    const ids = new Set(online.map(({ aid }) => aid));
    for (const aid of this.#answers.keys()) if (!ids.has(aid)) this.#answers.delete(aid);
    const isDue = (node: NodeView): boolean => {
      const last = this.#answers.get(node.aid);
      if (last === undefined || last.incarnation !== node.incarnation || hasJumped(last.at, clock.now())) return true;
      return clock.now().mono - last.at.mono >= maxAge(node, last.check);
    };
    await Promise.all(
      online
        .filter(isAsked)
        .filter(isDue)
        .map((node) => this.#request(node)),
    );
  }

  /**
   * Returns this node's report and the other nodes' results of the last `maxAgeMs`, by node ID, with their times
   * advanced to the present.
   */
  current(own: HealthReport, maxAgeMs = Infinity): ReadonlyMap<string, Check> {
    const now = this.#platform.clock.now();
    const checks = new Map<string, Check>([[this.#platform.members.self().aid, { report: own }]]);
    for (const [aid, { check, at }] of this.#answers) {
      const ageMs = now.mono - at.mono;
      if (ageMs > maxAgeMs || hasJumped(at, now)) continue;
      if ('failure' in check) checks.set(aid, check);
      else
        checks.set(aid, {
          ageMs,
          report: {
            ...check.report,
            uptimeMs: check.report.uptimeMs + ageMs,
            wall: check.report.wall === null ? null : check.report.wall + ageMs,
          },
        });
    }
    return checks;
  }

  #request(node: NodeView): Promise<void> {
    const { aid, incarnation } = node;
    const request =
      this.#requests.get(aid) ??
      this.#ask(node).then((check) => {
        this.#answers.set(aid, { check, at: this.#platform.clock.now(), incarnation });
        this.#requests.delete(aid);
      });
    this.#requests.set(aid, request);
    return request;
  }

  async #ask(node: NodeView): Promise<Check> {
    const { aid, trust } = node;
    const { rpc } = this.#platform;
    try {
      const bytesMax =
        trust?.may.includes('call-read-only') === true || node.access?.rights.own === true ? BYTES : BYTES_NEWCOMER;
      const report = await rpc.call(
        aid,
        'status.report',
        { bytesMax, meshUptimeMs: this.meshUptimeMs, knownCodes: this.knownCodes },
        { timeoutMs: TIMEOUT_MS },
      );
      this.noteMeshUptime(node, report.meshUptimeMs);
      return { report };
    } catch (error) {
      if (isFault(error, ERROR_CODE.peerTimeout) || isFault(error, ERROR_CODE.agentTimeout))
        return { failure: 'silent', detail: 'it did not answer in time' };
      return { failure: isFault(error, ERROR_CODE.noLinkToPeer) ? 'silent' : 'refused', detail: messageOf(error) };
    }
  }
}

/** Whether this node has slept or its clock was set between two instants, so that the age of a report is unknown. */
function hasJumped(then: Instant, now: Instant): boolean {
  return Math.abs(now.wall - then.wall - (now.mono - then.mono)) > 10 * SECOND;
}
