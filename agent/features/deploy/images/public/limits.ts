/** Limits and timing of images. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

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
  /** Retries of a request to a registry. Progress in a layer resets the count. */
  retriesMax: 6,
  /** The delay before the first retry. It doubles with each further one. */
  retryDelayMs: SECOND / 2,
  /** A pull fails at once if a registry's `Retry-After` asks for more. */
  retryAfterMsMax: 30 * SECOND,
  /** No retry starts after this time without data. */
  retryingMsMax: 2 * MINUTE,
  /** No retry starts after this time if the registry has not responded at all during the pull. */
  unreachableMsMax: 5 * SECOND,
  /** Time between lines of progress during a layer. */
  progressMs: 3 * SECOND,
  /** The same while a node fetches an image from the mesh. */
  loadProgressMs: 10 * SECOND,
  /** A remote device continues from another member after this time without data. */
  memberIdleMsMax: MINUTE,
  /** The part of a layer that a failed pull or load has fetched is kept this long. */
  partialLayerMsMax: 2 * DAY,
  /** A layer may unpack to this many times its size. */
  expansionMax: 200,
  /** Bytes by which all layers of an image together may exceed `expansionMax`. */
  expansionAllowanceBytes: 64 * MIB,
  /** Loading an image needs this many times its compressed size. */
  unpackedFactor: 4,
  /** Disk space that loading an image must leave free. */
  reserveBytes: 100 * MIB,
  /** The files that are sent for a build. They may also take at most half of a disk's free space. */
  contextBytesMax: 1_024 * MIB,
  /** A build is stopped when less is free. Below twice this, its cache is deleted. */
  buildReserveBytes: 512 * MIB,
  /** A node's build cache is deleted at this age. */
  buildCacheMsMax: 30 * DAY,
  /** An image that could not be loaded in advance is tried again after this time. */
  preloadRetryMs: 10 * SECOND,
  /** A check for a newer image is reused this long. */
  tagCheckMs: 12 * HOUR,
  /** A failed check for a newer image is reused this long. */
  tagCheckRetryMs: 15 * MINUTE,
  /** An image that nothing uses is removed after this time. */
  unusedMsMax: 7 * DAY,
  /** Time between searches for unused images. */
  collectMs: HOUR,
} as const;
