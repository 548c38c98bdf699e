export const APP_LIMITS = {
  /** A Compose file or environment file; a larger one is refused. */
  fileBytesMax: 1024 * 1024,
  /** Latest changes of an app whose private values are kept, besides those of its last healthy version. */
  secretVersionsMax: 3,
} as const;
