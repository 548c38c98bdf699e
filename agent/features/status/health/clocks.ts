/** Judges each node's wall clock against those of its peers. Pure. */
import type { Problem } from '#agent/platform/health.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { HOUR, type Millis, MINUTE } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const TOLERANCE_MS = 2 * MINUTE;
const CRITICAL_MS = HOUR;
/** Before the first release, so a clock that reads less was never set. */
export const EARLIEST_WALL = Date.UTC(2025, 0, 1);
const NEXT = 'Run `sudo timedatectl set-ntp true` there, or set the time with `sudo date -s`. A board without a clock battery needs a time server.';

/** A node's wall clock, all at the same instant. */
export interface ClockReading {
  readonly node: NodeView;
  readonly wall: Millis;
}

/** What the right clocks read, or `own` if no majority shows which those are. */
export function agreedWall(readings: readonly ClockReading[], own: Millis): Millis {
  const wrong = new Set(clockProblems(readings).map(([node]) => node));
  const right = readings.filter(({ node }) => !wrong.has(node));
  return right.some(({ node }) => node.self) ? own : (right[0]?.wall ?? own);
}

export function clockProblems(readings: readonly ClockReading[]): readonly (readonly [NodeView, Problem])[] {
  const set = readings.filter(({ wall }) => wall >= EARLIEST_WALL);
  const agree = (a: ClockReading, b: ClockReading): boolean => Math.abs(a.wall - b.wall) <= TOLERANCE_MS;
  // The largest group that agrees is right; between equal groups, one with network time.
  const weights = new Map(set.map((one) => [one, set.filter((other) => agree(one, other)).length + (isUnsynchronised(one.node) ? 0 : 0.5)]));
  const heaviest = Math.max(...weights.values());
  const references = set.filter((one) => weights.get(one) === heaviest);
  return readings.flatMap((reading) => {
    const problem = (severity: Problem['severity'], text: string): (readonly [NodeView, Problem])[] => [
      [reading.node, { code: 'CLOCK_WRONG', severity, text, next: NEXT }],
    ];
    if (!set.includes(reading)) return problem('critical', `the clock is not set: it reads the year ${String(new Date(reading.wall).getUTCFullYear())}`);
    const isTied = references.some((one) => references.some((other) => Math.abs(one.wall - other.wall) > 2 * TOLERANCE_MS));
    const reference = references.find((one) => !agree(one, reading));
    if (reference === undefined || (!isTied && references.some((one) => agree(one, reading)))) return [];
    const offset = reading.wall - reference.wall;
    const by = `the clock is ${formatDuration(Math.round(Math.abs(offset) / MINUTE) * MINUTE)} ${offset > 0 ? 'ahead of' : 'behind'}`;
    const text = isTied ? `${by} ${reference.node.name}, and no majority shows which is right` : `${by} the other nodes`;
    return problem(Math.abs(offset) >= CRITICAL_MS ? 'critical' : 'warning', text);
  });
}

function isUnsynchronised({ conditions }: NodeView): boolean {
  return conditions.some(({ kind, until }) => kind === 'clock-unsynchronised' && until === null);
}
