import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration } from '#core/terminal/duration.ts';

type VolumeView = OutputOf<Api['volumes.list']>[number];

export function describeCopies({ copies }: VolumeView): string {
  const describe = ({ node, isOnline, ageMs, snapshotAt, isDamaged }: VolumeView['copies'][number]): string => {
    if (isDamaged === true) return `${node} (damaged, being replaced)`;
    const known =
      snapshotAt === null ? (isOnline ? 'no copy yet' : 'age unknown') : `from ${formatTimestamp(snapshotAt)}`;
    return `${node} (${ageMs === null ? known : `${formatDuration(Math.ceil(ageMs / 1_000) * 1_000)} old`}${isOnline ? '' : ', offline'})`;
  };
  return copies.map(describe).join(', ') || 'none';
}

/** The replication window when no SD card limits it. */
const WINDOW_MS_MIN = 2_000;

export function describeWindow(windowMs: number): string {
  const usual = `copied within ${formatDuration(WINDOW_MS_MIN)}`;
  return windowMs <= WINDOW_MS_MIN
    ? usual
    : `${usual}, but to spare a card only every ${formatDuration(windowMs)} while it keeps changing, at the present load`;
}
