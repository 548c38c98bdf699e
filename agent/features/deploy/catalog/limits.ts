/** Limits of app catalogues. */
import { DAY, HOUR, SECOND } from '#core/time/time.ts';

export const CATALOG_LIMITS = {
  /** Catalogues of a mesh. */
  catalogsMax: 8,
  /** Apps in one catalogue. */
  appsMax: 2_000,
  /** One app's Compose file. A larger one is skipped. */
  fileBytesMax: 512 * 1024,
  /** One catalogue as it is stored, without translations and pictures. */
  storedBytesMax: 8 * 2 ** 20,
  /** A downloaded archive, which stays on the node's disk until it has been read. */
  archiveBytesMax: 2 ** 30,
  /** A larger icon is not shown. */
  iconBytesMax: 512 * 1024,
  /** The download of an icon. */
  iconMsMax: 4 * SECOND,
  /** A download fails if the server is silent for this long. */
  idleMs: 30 * SECOND,
  /** A catalogue from a URL is downloaded again at this age. */
  renewMs: 7 * DAY,
  /** How often the leader looks for such catalogues. */
  renewCheckMs: 6 * HOUR,
} as const;
