const MIB = 1024 * 1024;

export const APP_LIMITS = {
  /** A Compose file or environment file; a larger one is refused. */
  fileBytesMax: MIB,
  /** Compose files that a project reads, counting each `include` and `extends`; more are refused. */
  composeFilesMax: 256,
  /** Text of a project's Compose files, counting each `include` and `extends`; more is refused. */
  composeBytesMax: 2 * MIB,
  /** An app's source as JSON with base64; a larger one is refused. */
  sourceBytesMax: 96 * MIB,
  /** An app's source without its read-only mounts; a larger one is refused. */
  storedSourceBytesMax: 8 * MIB,
  /** Entries of one writable folder in which `app up` looks for edits. The plan names a larger folder. */
  ownerFilesMax: 1_000,
  /** Bytes of all writable folders in which `app up` looks for edits. */
  ownerBytesMax: 4 * MIB,
  /** Latest changes of an app whose private values are kept, besides those of its last healthy version. */
  secretVersionsMax: 3,
} as const;
