export const VOICE_LIMITS = {
  /** The longest speech in one utterance, without its pauses. Longer speech is not decoded. */
  speechMsMax: 15_000,
  /** The largest WAV file that `voice ask` accepts. */
  fileBytesMax: 64 * 1024 * 1024,
  /** The longest duration of a WAV file that `voice ask` accepts. */
  fileSecondsMax: 300,
  /** The longest run of a speech engine. The engine is then stopped, and the next node is tried. */
  engineMsMax: 30_000,
  /** The longest time without a message from a node that runs a speech engine. The next node is then tried. */
  nodeSilenceMsMax: 2_000,
  /** The longest time without a message from the last remaining node with a speech engine, which may only be slow. */
  lastNodeSilenceMsMax: 15_000,
  /** The most speech engine runs at a time on one node. Further requests go to the next node. */
  concurrentRunsMax: 4,
  /** The most characters that are spoken at once. The caption shows the rest. */
  spokenCharactersMax: 1_000,
  /** The most personal phrases of one user. */
  phrasesMax: 50,
  /**
   * The most records in `voice audit`. Beyond that, a node deletes its own oldest records; the agent's log keeps them
   * all.
   */
  auditRecordsMax: 200,
  /** The number of its own records that a node keeps in `voice audit`, even if other nodes have filled the audit. */
  auditRecordsOfNodeMin: 20,
} as const;
