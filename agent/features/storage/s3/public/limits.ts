/** Limits of the S3 endpoint. */
import { MINUTE } from '#core/time/time.ts';

export const S3_LIMITS = {
  /** A request whose signature is dated further from the node's clock is refused. */
  clockSkewMsMax: 15 * MINUTE,
  /** Longest validity of a presigned URL. */
  presignedMsMax: 7 * 24 * 60 * MINUTE,
  /** The longest object key, in UTF-8 bytes. */
  keyBytesMax: 1_024,
  /** Every part of a multipart upload but the last has at least this size. */
  partBytesMin: 5 * 1024 * 1024,
  /** An XML request body; a larger one is refused. */
  xmlBytesMax: 2 * 1024 * 1024,
  /** The most object keys in one batch delete. */
  deleteKeysMax: 1_000,
  /** The most tags on an object. */
  objectTagsMax: 10,
  /** The most tags on a bucket. */
  bucketTagsMax: 50,
  /** The longest key of a tag, in characters. */
  tagKeyMax: 128,
  /** The longest value of a tag, in characters. */
  tagValueMax: 256,
  /** The largest size of a bucket's CORS rules, or of its expiry rules. */
  settingBytesMax: 32 * 1024,
  /** The fields of a POST upload together. */
  formBytesMax: 20 * 1024,
  /** An object records the checksums of this many parts, and this many changes of the part size. With more, it records none. */
  recordedPartsMax: 256,
  /** The most named access keys in a mesh. */
  keysMax: 20,
  /** The most buckets that one named access key can list. */
  keyBucketsMax: 8,
  /** A node confirms with the quorum that its copy of the keys is current, unless it did so this recently. */
  keyCheckMs: 2_000,
  /** The longest time that a request waits for the quorum to confirm that the node's S3 keys are current. */
  keyWaitMs: 3_000,
  /**
   * The time after the endpoint starts during which requests wait for the quorum's first confirmation of the S3 keys.
   */
  keyStartWaitMs: 20_000,
  /** Expiry rules are applied this often. */
  expiryMs: 60 * MINUTE,
} as const;

/** Default TCP port of the S3 endpoint. */
export const S3_PORT = 9000;
