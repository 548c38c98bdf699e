const MIB = 1024 * 1024;

export const APP_LIMITS = {
  /** The largest Compose file or environment file; a larger file is refused. */
  fileBytesMax: MIB,
  /** The most Compose files that a project reads, counting each `include` and `extends`; more are refused. */
  composeFilesMax: 256,
  /** The largest total size of a project's Compose files, counting each `include` and `extends`; more is refused. */
  composeBytesMax: 2 * MIB,
  /** The largest total size of a project's environment files, counting a file once for each service that names it. */
  envFileBytesMax: 4 * MIB,
  /** The most services in a Compose file, including those that no profile enables. */
  servicesMax: 1_000,
  /** The largest source of an app, measured as JSON with base64 contents; a larger source is refused. */
  sourceBytesMax: 96 * MIB,
  /** The largest source of an app without its read-only mounts; a larger source is refused. */
  storedSourceBytesMax: 8 * MIB,
  /** The most entries of one writable folder that `app up` checks for edits. The plan names a folder that has more. */
  ownerFilesMax: 1_000,
  /** The most bytes that `app up` checks for edits, in all writable folders together. */
  ownerBytesMax: 4 * MIB,
  /** The number of an app's latest changes whose private values are kept, besides those of its last healthy version. */
  secretVersionsMax: 3,
} as const;
