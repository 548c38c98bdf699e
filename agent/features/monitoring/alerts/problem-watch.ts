/**
 * Turns the mesh-wide list of problems into conditions for alert rules. Only the coordinator requests the other nodes'
 * problems.
 */
import type { HealthInterface } from '#agent/features/cluster/status/contract.ts';
import { type Check, type Located, namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Plain } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { Observation } from './engine.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import { joinPlain } from './plain-text.ts';
import type { Alert } from './records.ts';
import { COVERED_CODES } from './rules.ts';
import { MINUTE } from '#core/time/time.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

/** The placeholder node for a problem of the whole mesh. */
const MESH = { aid: '', name: 'mesh' };
const DETAIL_CHARACTERS_MAX = 300;
/** A critical consequence that appears this long after its cause makes the cause's alert notify again. */
const LATE_CONSEQUENCE_MS = 10 * MINUTE;

const keyOf = ({ node, problem }: Located): string => `${problem.code} ${(node ?? MESH).aid}`;

/**
 * Returns the alert subject for a problem about a volume's lost writes, or undefined for other problems. Such a problem
 * outlasts its cause, so the cause's alert stores this subject, and no coordinator sends a second alert.
 */
function lossSubjectOf({ problem: { code, subject = '' } }: Located): string | undefined {
  return code === 'VOLUME_CHANGES_LOST' ? `loss ${subject}` : undefined;
}

/** Returns one line of text per problem. Services with the same problem share a line. */
function linesOf(problems: readonly Located[]): readonly string[] {
  return [...Map.groupBy(problems, ({ problem }) => problem.summary ?? problem.text)].map(([text, group]) => {
    const services = group.flatMap(({ problem }) => (problem.summary === undefined ? [] : (problem.service ?? [])));
    return services.length === 0 ? text : `${namesOf(services)}: ${text}`;
  });
}

export class ProblemWatch {
  checks: ReadonlyMap<string, Check> = new Map();
  problems: readonly Located[] = [];
  readonly #platform: Platform;
  readonly #health: HealthInterface;
  /** The nodes that have announced a change since their problems were last requested. */
  readonly #changed = new Set<string>();
  #since = new Map<string, number>();
  /** The subjects of the critical alerts that were queued for delivery. */
  #sent = new Set<string | undefined>();

  constructor(platform: Platform, health: HealthInterface) {
    this.#platform = platform;
    this.#health = health;
  }

  /** Returns a fingerprint of this node's problems, which changes whenever it gains or loses a problem. */
  ownDigest(): string {
    return this.#health
      .ownReport()
      .problems.map(({ code, severity, subject }) => `${code} ${severity} ${subject ?? ''}`)
      .join('\n');
  }

  excused(): ReadonlySet<string> {
    return this.#health.excused();
  }

  noteChange(aid: string): void {
    this.#changed.add(aid);
  }

  /** Whether a critical problem on the node explains why the service is down. */
  isDown(service: string, aid: string): boolean {
    const critical = this.problems.filter(({ node, problem }) => node?.aid === aid && problem.severity === 'critical');
    return critical.some(({ problem }) => problem.explains?.includes(fact('serving', service)));
  }

  /** Returns the identity of the offline relay node that makes this remote device unreachable, or undefined. */
  relayOf(aid: string): string | undefined {
    const down = this.problems.find((each) => keyOf(each) === `NODE_DOWN ${aid}`);
    return down?.problem.isUnreachable === true ? down.causes?.[0]?.node?.aid : undefined;
  }

  areServing(services: readonly string[]): boolean {
    const facts = services.flatMap((service) => [fact('serving', service), fact('storing', service)]);
    const failed = this.problems.flatMap(({ problem }) => problem.explains ?? []);
    return !this.isUnknown(MESH.aid) && !failed.some((each) => facts.includes(each));
  }

  /**
   * Updates the list of problems, and requests new reports from the nodes that are due. It does not wait for them;
   * their responses count from the next call on.
   */
  refresh(alerts: readonly Alert[]): void {
    const sent = alerts.filter(({ severity, hasNews }) => severity === 'critical' && !hasNews);
    this.#sent = new Set(sent.flatMap(({ nodes }) => nodes.flatMap(({ subjects = [] }) => subjects)));
    void this.#health.refresh((node, last) => {
      if (this.#changed.delete(node.aid)) return 0;
      if (!('report' in last)) return LIMITS.reportValidMs;
      return isRemote(node) ? LIMITS.remoteReportMs : LIMITS.recheckMs;
    });
    ({ checks: this.checks, problems: this.problems } = this.#health.current());
    const { mono } = this.#platform.clock.now();
    const keys = this.problems.map(keyOf);
    this.#since = new Map(keys.map((key) => [key, this.#since.get(key) ?? mono]));
  }

  /** Clears the problems and their start times. Call it when this node stops coordinating. */
  reset(): void {
    this.#since.clear();
    this.problems = [];
  }

  /** Returns the plain-language text that `status` shows for a node's problems with this code, or undefined. */
  plainOf(code: string, aid: string): Plain | undefined {
    return this.#plainOf(this.problems.filter((each) => keyOf(each) === `${code} ${aid}`));
  }

  #plainOf(problems: readonly Located[]): Plain | undefined {
    const causes = problems.map((each) => each.causes?.at(-1) ?? each);
    const listed = this.problems.filter((each) =>
      causes.some((cause) => keyOf(cause) === keyOf(each) && cause.problem.text === each.problem.text),
    );
    return joinPlain(listed.flatMap(({ plain }) => plain ?? []));
  }

  /** Describes the problems that a node's absence causes, as the detail and the subjects of its alert. */
  consequencesOf(aid: string): Pick<Observation, 'detail' | 'subjects'> {
    const key = `NODE_DOWN ${aid}`;
    const following = this.problems.filter(({ causes = [] }) => causes.some((cause) => keyOf(cause) === key));
    const lines = linesOf(following);
    const lateFrom = (this.#since.get(key) ?? Infinity) + LATE_CONSEQUENCE_MS;
    const late = following.filter(
      (each) => each.problem.severity === 'critical' && (this.#since.get(keyOf(each)) ?? 0) > lateFrom,
    );
    const subjects = [
      ...new Set(late.map(({ problem }) => problem.code)),
      ...following.flatMap((each) => lossSubjectOf(each) ?? []),
    ];
    return { detail: lines.join('; ').slice(0, 2 * DETAIL_CHARACTERS_MAX), ...(subjects.length > 0 && { subjects }) };
  }

  /**
   * Returns one observation for each node that has a problem with this code. `isReportedDown` returns whether a node's
   * absence has its own alert.
   */
  observe(code: string, isCriticalOnly: boolean, isReportedDown: (aid: string) => boolean): readonly Observation[] {
    const hasAlert = ({ node, problem }: Located): boolean =>
      problem.code === 'NODE_DOWN'
        ? isReportedDown((node ?? MESH).aid)
        : problem.severity === 'critical' && !COVERED_CODES.includes(problem.code);
    const { mono } = this.#platform.clock.now();
    const matching = this.problems.filter(
      ({ problem }) => problem.code === code && (!isCriticalOnly || problem.severity === 'critical'),
    );
    return [...Map.groupBy(matching, ({ node }) => (node ?? MESH).aid)].map(([aid, group]) => {
      const { name } = group[0]?.node ?? MESH;
      const causes = group.map(({ problem: { text } }) =>
        text.startsWith(`${name}: `) ? text.slice(name.length + 2) : text,
      );
      const losses = this.problems.filter(
        (each) => lossSubjectOf(each) !== undefined && each.causes?.some((cause) => keyOf(cause) === `${code} ${aid}`),
      );
      const summary = [causes, linesOf(losses)]
        .flatMap((lines) => lines.join('; ').slice(0, DETAIL_CHARACTERS_MAX) || [])
        .join('; ');
      const subjects = group.flatMap(({ problem }) => problem.subject?.slice(0, 64) ?? []).slice(0, 10);
      return {
        aid,
        name,
        detail: `${summary}. ${group[0]?.problem.next.slice(0, DETAIL_CHARACTERS_MAX) ?? ''}`.trim(),
        plain: this.#plainOf(group),
        subjects: [...subjects, ...losses.flatMap((each) => lossSubjectOf(each) ?? [])],
        forMs: mono - (this.#since.get(`${code} ${aid}`) ?? mono),
        ageMs: 0,
        isConsequence:
          isCriticalOnly &&
          group.every((each) => each.causes?.some(hasAlert) === true || this.#sent.has(lossSubjectOf(each))),
      };
    });
  }

  /**
   * Whether it is still unknown if a node's problems have ended. They have ended only if the node reports so, and has
   * run long enough to have found them again.
   */
  isUnknown(aid: string): boolean {
    const { members } = this.#platform;
    if (members.online().some((node) => !this.checks.has(node.aid))) return true;
    if (aid !== MESH.aid && !members.list().some((node) => node.aid === aid)) return false;
    const check = this.checks.get(aid === MESH.aid ? members.self().aid : aid);
    return check === undefined || !('report' in check) || check.report.uptimeMs < LIMITS.reportValidMs;
  }
}
