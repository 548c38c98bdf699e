/** Limits and timing of images. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

const MIB = 1024 * 1024;

export const IMAGE_LIMITS = {
  /** The largest size of a manifest, an index or an image's configuration. */
  documentBytesMax: 4 * MIB,
  /** The largest size of the files that are bundled for one mount, measured as JSON with base64. */
  bundleBytesMax: 16 * MIB,
  /** The most redirects that one request to a registry follows. */
  redirectsMax: 10,
  /** The time without data after which a request to a registry fails. */
  idleMsMax: 30 * SECOND,
  /** The most retries of a request to a registry. Progress in a layer resets the count. */
  retriesMax: 6,
  /** The delay before the first retry of a request to a registry. It doubles with each further retry. */
  retryDelayMs: SECOND / 2,
  /** The longest `Retry-After` of a registry that a pull waits for. With a longer one, the pull fails at once. */
  retryAfterMsMax: 30 * SECOND,
  /** The time without data after which a download is no longer retried. */
  retryingMsMax: 2 * MINUTE,
  /** The time after which a pull stops retrying if the registry has not responded at all. */
  unreachableMsMax: 5 * SECOND,
  /** The time between progress lines while a layer is pulled from a registry. */
  progressMs: 3 * SECOND,
  /** The time between progress lines while a node fetches an image from the mesh. */
  loadProgressMs: 10 * SECOND,
  /** The time without data after which a remote device continues a download from another node. */
  memberIdleMsMax: MINUTE,
  /** The time for which a partly fetched layer of a failed pull or load is kept. */
  partialLayerMsMax: 2 * DAY,
  /** The largest ratio of a layer's unpacked size to its download size. */
  expansionMax: 200,
  /** Bytes by which all layers of an image together may exceed `expansionMax`. */
  expansionAllowanceBytes: 64 * MIB,
  /** The free disk space that loading an image needs, as a multiple of its compressed size. */
  unpackedFactor: 4,
  /** Disk space that loading an image must leave free. */
  reserveBytes: 100 * MIB,
  /** The largest size of the files that a build uses. They may also take at most half of a disk's free space. */
  contextBytesMax: 1_024 * MIB,
  /** The largest size of the list of a build's files, which takes about 120 bytes for each. */
  listingBytesMax: 24 * MIB,
  /** The largest part of a builder's memory that this list may fill. Working with it takes about ten times as much. */
  listingShareMax: 0.01,
  /** The most characters of a Dockerfile. */
  dockerfileCharactersMax: 200_000,
  /** The most instructions in the stages that a build needs. */
  instructionsMax: 1_000,
  /** The most characters to which the variables of a Dockerfile may expand, in all. */
  expandedCharactersMax: 4_000_000,
  /** The largest size of all secrets of a build. */
  buildSecretBytesMax: MIB / 2,
  /** The time after which a build is stopped. */
  buildMsMax: 4 * HOUR,
  /** The free disk space below which a build is stopped. Below twice this, the build cache is deleted. */
  buildReserveBytes: 512 * MIB,
  /** The age at which a node's build cache is deleted. */
  buildCacheMsMax: 30 * DAY,
  /** The first delay before an image that could not be loaded in advance is tried again. */
  preloadRetryMs: 10 * SECOND,
  /** The time for which the result of a check for a newer image is reused. */
  tagCheckMs: 12 * HOUR,
  /** The time before a failed check for a newer image is repeated. */
  tagCheckRetryMs: 15 * MINUTE,
  /** The time after which an unused image is removed. */
  unusedMsMax: 7 * DAY,
  /** Time between searches for unused images. */
  collectMs: HOUR,
} as const;
