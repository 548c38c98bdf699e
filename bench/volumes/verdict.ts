/** Compares the commits that were acknowledged during a fault with what the database holds after it. Pure. */
import type { LostWrites } from '#agent/features/deploy/volumes/public/records.ts';
import type { Commit } from './database.ts';
import type { Violation } from './figures.ts';

export interface Evidence {
  /** The commits that the database held before the fault. `commits` has those acknowledged since. */
  readonly earlier: readonly Commit[];
  readonly commits: readonly Commit[];
  readonly rows: ReadonlySet<number>;
  readonly isIntact: boolean;
  /**
   * The failovers with lost writes that `status` has reported since the fault. An overloaded machine can cause an extra
   * failover.
   */
  readonly losses: readonly LostWrites[];
  /** The number of further failovers, which lost nothing. */
  readonly lossless?: number;
}

/** Splits the commits where another node begins to acknowledge them. */
export function runsOf(commits: readonly Commit[]): Commit[][] {
  const runs: Commit[][] = [];
  for (const commit of commits) {
    const run = runs.at(-1);
    if (run?.[0]?.host === commit.host) run.push(commit);
    else runs.push([commit]);
  }
  return runs;
}

export function violationsOf({ earlier, commits, rows, isIntact, losses, lossless = 0 }: Evidence): Violation[] {
  const runs = runsOf(commits);
  const isLost = ({ id }: Commit): boolean => !rows.has(id);
  const isStated = ({ host, sentAt, acknowledgedAt }: Commit): boolean =>
    losses.some(({ node, since, maxMs }) => node === host.name && acknowledgedAt >= since && sentAt <= since + maxMs);
  const hasGap = (run: readonly Commit[]): boolean =>
    run.some(isLost) && !run.slice(run.findIndex(isLost)).every(isLost);
  // Each change of the writer needs its own failover, away from that node.
  const unexplained = losses.reduce(
    (rest, { node }) => (rest[0]?.[0]?.host.name === node ? rest.slice(1) : rest),
    runs.slice(0, -1),
  );
  const found: Partial<Record<Violation, boolean>> = {
    corrupt: !isIntact || runs.some(hasGap) || !earlier.filter(isLost).every(isStated),
    'two writers': unexplained.length > lossless,
    'empty start': !rows.has(0),
    'loss understated': !commits.filter(isLost).every(isStated),
  };
  return (Object.keys(found) as Violation[]).filter((name) => found[name] === true);
}
