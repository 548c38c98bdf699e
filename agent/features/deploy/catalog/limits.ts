/** Limits of app catalogues. */
import { DAY, HOUR, SECOND } from '#core/time/time.ts';

export const CATALOG_LIMITS = {
  /** The most catalogues that a mesh can have. */
  catalogsMax: 8,
  /** The most apps in one catalogue. */
  appsMax: 2_000,
  /** The largest size of one app's Compose file. An app with a larger file is skipped. */
  fileBytesMax: 512 * 1024,
  /** The largest stored size of one catalogue, without translations and pictures. */
  storedBytesMax: 8 * 2 ** 20,
  /** The largest size of a downloaded catalogue archive, which stays on the node's disk until it has been read. */
  archiveBytesMax: 2 ** 30,
  /** The largest size of an app's icon. A larger icon is not shown. */
  iconBytesMax: 512 * 1024,
  /** The longest time that the download of an icon may take. */
  iconMsMax: 4 * SECOND,
  /** The time without data after which a download fails. */
  idleMs: 30 * SECOND,
  /** The age at which a catalogue from a URL is downloaded again. */
  renewMs: 7 * DAY,
  /** The time between the leader's checks for catalogues that are due to be downloaded again. */
  renewCheckMs: 6 * HOUR,
} as const;
