/** Limits of federation. */
export const FEDERATION_LIMITS = {
  /** The most sites that one mesh federates with; a further site is refused. */
  sitesMax: 32,
  /** The most addresses of one site. */
  endpointsMax: 4,
  /** The longest address of a site. */
  endpointBytesMax: 80,
  /** The longest name of a site. */
  nameBytesMax: 48,
  /** The most permissions of one site, counting job names, `capability` and `transit`. */
  exportsMax: 16,
  /** The most hops between meshes on a request's route; longer routes are neither announced nor used. */
  hopsMax: 4,
  /** The most messages queued for one site. When the queue is full, requests to and from that site are refused. */
  messagesWaitingMax: 64,
  /** The largest arguments or result of a job that one mesh requests from another. */
  messageBodyBytesMax: 2_048,
  /** The most federation messages in one log entry. */
  messagesPerEntryMax: 8,
  /**
   * The largest total size of the federation messages in one log entry, which holds 3,072 bytes
   * (`LOG_LIMITS.bodyBytesMax`).
   */
  messagesBytesMax: 2_816,
  /** The most requests to other meshes whose responses are kept; older requests remain only in the log. */
  askedMax: 256,
  /** The most changes of a site's signing keys; after that the site needs a new identity. */
  siteKeyChangesMax: 64,
  /** The most signing keys of a site, which has one per voter. */
  siteKeysMax: 7,
} as const;
