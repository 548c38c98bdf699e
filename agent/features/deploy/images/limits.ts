/** Limits and timing of images. */
import { DAY, HOUR, SECOND } from '#core/time/time.ts';

const MIB = 1024 * 1024;

export const IMAGE_LIMITS = {
  /** A manifest, an index or an image's configuration. */
  documentBytesMax: 4 * MIB,
  /** The files that travel with one mount, as JSON with base64. */
  bundleBytesMax: 16 * MIB,
  /** Redirects that one request to a registry follows. */
  redirectsMax: 10,
  /** A request to a registry fails after this time without data. */
  idleMsMax: 30 * SECOND,
  /** Attempts to fetch a layer while the connection breaks. */
  attemptsMax: 3,
  /** Loading an image needs this many times its compressed size, and leaves the reserve free. */
  unpackedFactor: 4,
  reserveBytes: 100 * MIB,
  /** An image that could not be loaded in advance is tried again after this time. */
  preloadRetryMs: 10 * SECOND,
  /** An image that nothing uses is removed after this time. */
  unusedMsMax: 7 * DAY,
  /** Time between searches for unused images. */
  collectMs: HOUR,
} as const;
