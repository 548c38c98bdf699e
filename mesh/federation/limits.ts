/** Limits of federation. */
export const FEDERATION_LIMITS = {
  /** Sites that one mesh federates with; a further one is refused. */
  sitesMax: 32,
  /** Addresses of one site. */
  endpointsMax: 4,
  /** Length of one address of a site. */
  endpointBytesMax: 80,
  /** Length of a site's name. */
  nameBytesMax: 48,
  /** Permissions of one site: job names, `capability` and `transit`. */
  exportsMax: 16,
  /** Meshes that a request may cross; longer routes are neither announced nor used. */
  hopsMax: 4,
  /** Messages queued for one site. When the queue is full, requests to and from that site are refused. */
  messagesWaitingMax: 64,
  /** Arguments of a job, or its result. */
  messageBodyBytesMax: 2_048,
  /** Federation messages in one log entry. */
  messagesPerEntryMax: 8,
  /** Total bytes of those messages; an entry holds 3,072 bytes (`LOG_LIMITS.bodyBytesMax`). */
  messagesBytesMax: 2_816,
  /** Outgoing requests whose responses are kept; older ones remain only in the log. */
  askedMax: 256,
  /** Changes of a site's signing keys; after that it needs a new identity. */
  siteKeyChangesMax: 64,
  /** Signing keys of a site, one per voter. */
  siteKeysMax: 7,
} as const;
