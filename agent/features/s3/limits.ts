/** Limits of the S3 endpoint. */
import { MINUTE } from '#core/time/time.ts';

export const S3_LIMITS = {
  /** A request whose signature is dated further from the node's clock is refused. */
  clockSkewMsMax: 15 * MINUTE,
  /** Longest validity of a presigned URL. */
  presignedMsMax: 7 * 24 * 60 * MINUTE,
  /** UTF-8 bytes of a key. */
  keyBytesMax: 1_024,
  /** Every part of a multipart upload but the last has at least this size. */
  partBytesMin: 5 * 1024 * 1024,
  /** An XML request body; a larger one is refused. */
  xmlBytesMax: 2 * 1024 * 1024,
  /** Keys in one batch delete. */
  deleteKeysMax: 1_000,
} as const;

/** Default TCP port of the S3 endpoint. */
export const S3_PORT = 9000;
