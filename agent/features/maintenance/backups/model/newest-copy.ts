import type { Destination } from './schemas.ts';

/** Returns the date by which a run's backup is named everywhere. Earlier releases recorded only the end of the run. */
export const dateOfRun = ({ date, at }: NonNullable<Destination['lastGood']>): number => date ?? at;

/** Returns the date of a backup's newest copy of an app, which may have been removed since. Undefined if none is known. */
export function newestCopyAt({ lastGood }: Destination, app: string): number | undefined {
  if (lastGood?.apps?.includes(app) === true) return dateOfRun(lastGood);
  const removed = lastGood?.removedApps ?? {};
  return Object.hasOwn(removed, app) ? removed[app] : undefined;
}
