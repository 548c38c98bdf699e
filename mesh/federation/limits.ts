/** Named bounds of federation, each with what happens at it (docs/LIMITS.md). */
export const FEDERATION_LIMITS = {
  /** Sites that one mesh federates with; a further one is refused when it is asked for. */
  sitesMax: 32,
  /** Addresses of one site. */
  endpointsMax: 4,
  endpointBytesMax: 80,
  nameBytesMax: 48,
  /** What one site is allowed: jobs by name, and the two words `capability` and `transit`. */
  exportsMax: 16,
  /** Borders that a request may cross; longer ways are neither told nor taken. */
  hopsMax: 4,
  /** Requests and answers that wait for one site; a further request is refused, and none is taken from the site while so many wait for it. */
  messagesWaitingMax: 64,
  /** Arguments of a job, or its result. */
  messageBodyBytesMax: 2_048,
  /** Letters in one entry of the log. */
  messagesPerEntryMax: 8,
  /** All of them together: an entry takes 3 072 bytes (`LOG_LIMITS.bodyBytesMax`). */
  messagesBytesMax: 2_816,
  /** Requests of this mesh whose answers are kept; of older ones only the log knows. */
  askedMax: 256,
  /** How often the keys that speak for a site can change; after that it needs a new identity. */
  siteKeyChangesMax: 64,
  /** Voters of a mesh, and so keys that speak for it. */
  siteKeysMax: 7,
} as const;
