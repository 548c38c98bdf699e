/** Turns the mesh-wide list of problems into conditions for alert rules. Only the coordinator asks the members. */
import type { HealthInterface } from '#agent/features/cluster/status/contract.ts';
import type { Check, Located } from '#agent/features/cluster/status/public/verdict.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Observation } from './engine.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';

/** Stands for the node of a problem that is on none. */
const MESH = { aid: '', name: 'mesh' };
const DETAIL_CHARACTERS_MAX = 300;

export class ProblemWatch {
  checks: ReadonlyMap<string, Check> = new Map();
  problems: readonly Located[] = [];
  readonly #platform: Platform;
  readonly #health: HealthInterface;
  /** Members that have announced a change since they were last asked. */
  readonly #changed = new Set<string>();
  #since = new Map<string, number>();

  constructor(platform: Platform, health: HealthInterface) {
    this.#platform = platform;
    this.#health = health;
  }

  /** Differs whenever this node has gained or lost a problem. */
  ownDigest(): string {
    return this.#health
      .ownReport()
      .problems.map(({ code, severity, subject }) => `${code} ${severity} ${subject ?? ''}`)
      .join('\n');
  }

  noteChange(aid: string): void {
    this.#changed.add(aid);
  }

  /** Does not wait for the members; their answers count from the next call on. */
  refresh(): void {
    void this.#health.refresh(({ aid }, last) =>
      this.#changed.delete(aid) ? 0 : 'report' in last ? LIMITS.recheckMs : LIMITS.reportValidMs,
    );
    ({ checks: this.checks, problems: this.problems } = this.#health.current());
    const { mono } = this.#platform.clock.now();
    const keys = this.problems.map(({ node, problem }) => `${problem.code} ${(node ?? MESH).aid}`);
    this.#since = new Map(keys.map((key) => [key, this.#since.get(key) ?? mono]));
  }

  /** Call when this node stops coordinating. */
  reset(): void {
    this.#since.clear();
    this.problems = [];
  }

  observe(code: string, isCriticalOnly: boolean): readonly Observation[] {
    const { mono } = this.#platform.clock.now();
    const matching = this.problems.filter(
      ({ problem }) => problem.code === code && (!isCriticalOnly || problem.severity === 'critical'),
    );
    return [...Map.groupBy(matching, ({ node }) => (node ?? MESH).aid)].map(([aid, group]) => {
      const { name } = group[0]?.node ?? MESH;
      const causes = group.map(({ problem: { text } }) =>
        text.startsWith(`${name}: `) ? text.slice(name.length + 2) : text,
      );
      return {
        aid,
        name,
        detail:
          `${causes.join('; ').slice(0, DETAIL_CHARACTERS_MAX)}. ${group[0]?.problem.next.slice(0, DETAIL_CHARACTERS_MAX) ?? ''}`.trim(),
        subjects: group.flatMap(({ problem }) => problem.subject?.slice(0, 64) ?? []).slice(0, 10),
        forMs: mono - (this.#since.get(`${code} ${aid}`) ?? mono),
        ageMs: 0,
      };
    });
  }

  /** A problem has ended only if its node says so, and has run long enough to have found it again. */
  isUnknown(aid: string): boolean {
    const { members } = this.#platform;
    if (members.online().some((node) => !this.checks.has(node.aid))) return true;
    if (aid !== MESH.aid && !members.list().some((node) => node.aid === aid)) return false;
    const check = this.checks.get(aid === MESH.aid ? members.self().aid : aid);
    return check === undefined || !('report' in check) || check.report.uptimeMs < LIMITS.reportValidMs;
  }
}
