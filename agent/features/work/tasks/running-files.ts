/** Finds the records of running tasks without loading the rest of the feature. */
import { readdirSync } from 'node:fs';

export const RUNNING_SUFFIX = '.running';

export function hasRunningRecords(folder: string): boolean {
  try {
    return readdirSync(folder).some((name) => name.endsWith(RUNNING_SUFFIX));
  } catch {
    return false; // the recovery reports a folder that cannot be read
  }
}
