/** Which version a name had at a time, when versions may be missing and clocks may have been wrong. Pure. */
import { HOUR, MINUTE } from '#core/time/time.ts';
import type { ObjectInfo } from './object-info.ts';
import { EARLIEST_WALL } from '#core/time/majority.ts';
import { timeOfId } from './version.ts';

type Dated = Pick<ObjectInfo, 'version' | 'storedAt' | 'previousAt'>;

/** How far a time may be in the future before it counts as coming from a wrong clock. */
const CLOCK_TOLERANCE_MS = HOUR;

export function isInFuture(time: number, now: number): boolean {
  return time > now + CLOCK_TOLERANCE_MS;
}

/**
 * Returns what the writer's clock showed, if the version had to be dated just after the one it replaces because that
 * clock was behind. Otherwise undefined.
 */
function overruledClock({ version, storedAt, previousAt }: Dated): number | undefined {
  const clock = timeOfId(version);
  return previousAt === storedAt - 1 && clock >= EARLIEST_WALL && storedAt - clock > MINUTE ? clock : undefined;
}

/** Returns when a version was written. If it only inherited a date in the future, its writer's clock is used. */
export function writtenAt(version: Dated, now: number): number {
  return (isInFuture(version.storedAt, now) ? overruledClock(version) : undefined) ?? version.storedAt;
}

/**
 * Returns the version that was current at `time`, or why that is unknown. `versions` are newest first. The result has
 * neither field if the name did not exist yet.
 */
export function versionAt<Version extends Dated>(
  versions: readonly Version[],
  time: number,
  now: number,
): { readonly version?: Version; readonly whyUnknown?: string } {
  const index = versions.findIndex((each) => writtenAt(each, now) <= time);
  const version = versions[index];
  const later = index < 0 ? versions : versions.slice(0, index);
  const next = later.at(-1);
  const replacedAt = next?.previousAt;
  if (replacedAt !== undefined && (version === undefined || (replacedAt > version.storedAt && replacedAt <= time)))
    return { whyUnknown: 'its earlier versions have expired or were freed; a backup may have them' };
  const choose = 'choose a version from `robonet store versions`';
  if (next !== undefined && isInFuture(writtenAt(next, now), now))
    return { whyUnknown: `it has a version that is dated in the future; ${choose}` };
  // Once a wrong date has passed, nothing tells which of the two clocks was right.
  const since = version === undefined ? 0 : writtenAt(version, now);
  if (later.map(overruledClock).some((clock) => clock !== undefined && clock > since && clock <= time))
    return { whyUnknown: `it was changed while a clock was wrong; ${choose}` };
  return version === undefined ? {} : { version };
}
