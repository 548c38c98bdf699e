/** Which releases may run in one mesh with this one, as during a rolling update. */

const OLDEST = { major: 0, minor: 7 };

/** The oldest release that can run beside this one. */
export const OLDEST_SUPPORTED = `${String(OLDEST.major)}.${String(OLDEST.minor)}`;

/** Whether an agent of this version cannot run beside this one. */
export function isTooOld(version: string): boolean {
  const [major = NaN, minor = NaN] = version.split('.').map(Number);
  // An agent announces 0.0.0 while it starts, and when it runs from source.
  const isUnknown = major === 0 && minor === 0;
  return !isUnknown && (major - OLDEST.major || minor - OLDEST.minor) < 0;
}
