/** Judges each node's wall clock against those of its peers. Pure. */
import type { Problem } from '#agent/platform/health/health.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { EARLIEST_WALL, majorityClocks, majorityWall, type WallClock } from '#core/time/majority.ts';
import { HOUR, type Millis, MINUTE } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const TOLERANCE_MS = 2 * MINUTE;
const CRITICAL_MS = HOUR;
const NEXT = advise`Set the time under Time on the web page. ${inTerminal('Or run `robonet node time set` on a computer whose clock is right.')}`;

/** One node's wall-clock time. Readings that are compared must be of the same instant. */
export interface ClockReading {
  readonly node: NodeView;
  readonly wall: Millis;
}

export function agreedWall(own: ClockReading, others: readonly ClockReading[]): Millis {
  return majorityWall(clockOf(own), others.map(clockOf), TOLERANCE_MS);
}

export function clockProblems(readings: readonly ClockReading[]): readonly (readonly [NodeView, Problem])[] {
  const agree = (a: ClockReading, b: ClockReading): boolean => Math.abs(a.wall - b.wall) <= TOLERANCE_MS;
  const references = majorityClocks(readings.map(clockOf), TOLERANCE_MS);
  const walls = references.map(({ wall }) => wall);
  const isTied = Math.max(...walls) - Math.min(...walls) > 2 * TOLERANCE_MS;
  return readings.flatMap((reading) => {
    const problem = (severity: Problem['severity'], text: string): (readonly [NodeView, Problem])[] => [
      [reading.node, { code: 'CLOCK_WRONG', severity, text, ...NEXT }],
    ];
    if (reading.wall < EARLIEST_WALL)
      return problem('critical', `the clock is not set: it reads the year ${new Date(reading.wall).getUTCFullYear()}`);
    const reference = references.find((one) => !agree(one, reading));
    if (reference === undefined || (!isTied && references.some((one) => agree(one, reading)))) return [];
    const offset = reading.wall - reference.wall;
    const by = `the clock is ${formatDuration(Math.round(Math.abs(offset) / MINUTE) * MINUTE)} ${offset > 0 ? 'ahead of' : 'behind'}`;
    const text = isTied
      ? `${by} ${reference.node.name}, and no majority shows which is right`
      : `${by} the other nodes`;
    return problem(Math.abs(offset) >= CRITICAL_MS ? 'critical' : 'warning', text);
  });
}

function clockOf(reading: ClockReading): ClockReading & WallClock {
  return {
    ...reading,
    hasNetworkTime: !reading.node.conditions.some(
      ({ kind, until }) => kind === 'clock-unsynchronised' && until === null,
    ),
  };
}
