/** Recognises, after the nodes are back, that the whole mesh was down. Pure. */
import { clockProblems } from '#agent/features/cluster/status/public/clocks.ts';
import type { Check } from '#agent/features/cluster/status/public/verdict.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

export const BLACKOUT_RULE = 'blackout';
/**
 * How long after the first node's start to wait for the other nodes. A node that has not reported by then counts as
 * having been down.
 */
const STRAGGLER_MS = 3 * MINUTE;
/** An orderly stop of all nodes that is shorter than this counts as a restart, not as a blackout. */
const RESTART_MS = 10 * MINUTE;
const SLACK_MS = 5 * SECOND;

/**
 * Detects from the nodes' reports that all of them were down at once, and returns a summary, or undefined. `keys` has
 * one key for each node's previous run. Any of them identifies the blackout, whichever nodes have reported.
 */
export function findBlackout(
  members: readonly NodeView[],
  checks: ReadonlyMap<string, Check>,
): { readonly keys: readonly string[]; readonly summary: string } | undefined {
  const alwaysOn = members.filter(
    ({ capabilities, access }) =>
      !isRemote({ access }) && capabilities?.sleeps !== true && capabilities?.drain !== 'done',
  );
  const reports = alwaysOn.flatMap((node) => {
    const { aid, name } = node;
    const check = checks.get(aid);
    return check !== undefined && 'report' in check ? [{ node, aid, name, ...check.report }] : [];
  });
  const [first] = reports.toSorted((a, b) => b.uptimeMs - a.uptimeMs);
  if (
    first?.previousRun == null ||
    first.uptimeMs > HOUR ||
    reports.some(({ meshUptimeMs }) => meshUptimeMs > first.uptimeMs + SLACK_MS)
  )
    return undefined;
  const missing = alwaysOn.filter(({ aid }) => !reports.some((report) => report.aid === aid));
  if (missing.some(({ liveness }) => liveness === 'up' || first.uptimeMs < STRAGGLER_MS)) return undefined;
  const misdated = new Set(
    clockProblems(reports.flatMap(({ node, wall }) => (wall === null ? [] : [{ node, wall }]))).map(([{ aid }]) => aid),
  );
  const runs = reports.flatMap(({ previousRun, ...report }) =>
    previousRun === null ? [] : [{ ...report, ...previousRun }],
  );
  // A run that was still alive when the first node came back has ended in a later outage of its own node. Each age is
  // measured on that node's own clock.
  const endedTogether = runs.filter(
    ({ aid, wall, at }) => aid === first.aid || wall === null || wall - at > first.uptimeMs + SLACK_MS,
  );
  const dated = endedTogether.filter(({ aid }) => !misdated.has(aid));
  const now = reports.find(({ aid }) => !misdated.has(aid))?.wall ?? null;
  const backAt = now === null ? Infinity : now - first.uptimeMs;
  const lastTimes = dated.map(({ at }) => at).filter((at) => at <= backAt);
  // A power cut ends most runs uncleanly. One node that crashed, or was killed because it stopped too slowly, does not
  // indicate a power cut.
  const crashed = endedTogether.filter(({ isClean }) => !isClean);
  const isOrderly = 2 * crashed.length <= endedTogether.length;
  // Each downtime is measured on that node's own clock, so a clock offset has no effect.
  const downtimes = (dated.length > 0 ? dated : endedTogether).map(({ wall, uptimeMs, at }) =>
    wall === null ? 0 : wall - uptimeMs - at,
  );
  if (isOrderly && Math.min(...downtimes) < RESTART_MS) return undefined;
  const cause = !isOrderly
    ? 'the nodes lost power or crashed'
    : crashed.length === 0
      ? 'all nodes were shut down'
      : 'the nodes were shut down or crashed';
  const absent =
    missing.length === 0
      ? ''
      : ` Still offline: ${missing
          .slice(0, 10)
          .map(({ name }) => name)
          .join(', ')}.`;
  const back = now === null ? `${formatDuration(first.uptimeMs)} ago` : `at ${formatTimestamp(backAt)}`;
  const after = lastTimes.length === 0 ? '' : ` after ${formatTimestamp(Math.max(...lastTimes))}`;
  return {
    // This node's key comes last, because the next leader no longer sees it if this node restarts.
    keys: runs
      .toSorted((a, b) => Number(a.node.self) - Number(b.node.self))
      .map(({ aid, at }) => `${aid} ${String(at)}`),
    summary: `The whole mesh was down (blackout): ${cause}${after}, and ${first.name} came back ${back}.${absent}`,
  };
}
