import { formatDuration } from '#core/terminal/duration.ts';
import { HOUR, type Millis, MINUTE, SECOND } from '#core/time/time.ts';
import type { Reading, Source } from './schemas.ts';

const SOURCES: Readonly<Record<Source, string>> = {
  server: 'a time server',
  admin: 'an admin',
  mesh: 'the mesh',
  battery: 'its hardware clock',
  none: 'nothing since its start',
  jumped: 'another program',
};

/** Names what has set a clock, in words that complete "set by …". */
export const sourceText = ({ source, canBeSet }: Reading): string => (canBeSet ? SOURCES[source] : 'its host');

export const utcText = (time: Millis): string => new Date(time).toUTCString().replace('GMT', 'UTC');

/** Describes a clock's offset in words that complete "the clock is …". */
export function offsetText(offsetMs: Millis): string {
  const size = Math.abs(offsetMs);
  if (size < SECOND) return 'within a second';
  const unit = size < HOUR ? SECOND : MINUTE;
  return `${formatDuration(Math.round(size / unit) * unit)} ${offsetMs > 0 ? 'ahead' : 'behind'}`;
}
