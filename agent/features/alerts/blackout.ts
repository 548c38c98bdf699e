/** Recognises, after the nodes are back, that the whole mesh was down. Pure. */
import type { Check } from '#agent/features/status/health/verdict.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export const BLACKOUT_RULE = 'blackout';
/** A member that has not reported by then counts as having been down. */
const STRAGGLER_MS = 3 * MINUTE;
/** An orderly stop of all nodes that is shorter than this was a restart. */
const RESTART_MS = 10 * MINUTE;
const SLACK_MS = 5 * SECOND;

/** `key` is the same whichever node asks, and whenever. */
export function findBlackout(members: readonly NodeView[], checks: ReadonlyMap<string, Check>): { readonly key: string; readonly summary: string } | undefined {
  const alwaysOn = members.filter(({ capabilities }) => capabilities?.sleeps !== true && capabilities?.drain !== 'done');
  const reports = alwaysOn.flatMap(({ aid, name }) => {
    const check = checks.get(aid);
    return check !== undefined && 'report' in check ? [{ aid, name, ...check.report }] : [];
  });
  const [first] = reports.toSorted((a, b) => b.uptimeMs - a.uptimeMs);
  if (first?.previousRun == null || first.uptimeMs > HOUR || reports.some(({ meshUptimeMs }) => meshUptimeMs > first.uptimeMs + SLACK_MS)) return undefined;
  const missing = alwaysOn.filter(({ aid }) => !reports.some((report) => report.aid === aid));
  if (missing.some(({ liveness }) => liveness === 'up' || first.uptimeMs < STRAGGLER_MS)) return undefined;
  const runs = reports.flatMap(({ previousRun }) => previousRun ?? []);
  const lastAt = Math.max(...runs.map(({ at }) => at));
  const isClean = runs.every((run) => run.isClean);
  if (isClean && (first.wall === null || first.wall - first.uptimeMs - lastAt < RESTART_MS)) return undefined;
  const cause = isClean ? 'all nodes were shut down' : 'the nodes lost power or crashed';
  const absent =
    missing.length === 0
      ? ''
      : ` Still offline: ${missing
          .slice(0, 10)
          .map(({ name }) => name)
          .join(', ')}.`;
  const back = first.wall === null ? `${formatDuration(first.uptimeMs)} ago` : `at ${formatTimestamp(first.wall - first.uptimeMs)}`;
  return {
    key: `${first.aid} ${String(first.previousRun.at)}`,
    summary: `The whole mesh was down (blackout): ${cause} after ${formatTimestamp(lastAt)}, and ${first.name} came back ${back}.${absent}`,
  };
}
