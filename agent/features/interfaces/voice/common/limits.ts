export const VOICE_LIMITS = {
  /** Speech in one utterance, without its pauses. Longer speech is not decoded. */
  speechMsMax: 15_000,
  /** A WAV file for `voice ask`. A larger one is refused. */
  fileBytesMax: 64 * 1024 * 1024,
  /** The length of a WAV file. A longer one is refused. */
  fileSecondsMax: 300,
  /** One run of a speech engine. It is then stopped, and the next node is tried. */
  engineMsMax: 30_000,
  /** Silence from a node that runs a speech engine, after which the next node is tried. */
  nodeSilenceMsMax: 2_000,
  /** The same for the last node that could do it, which may only be slow. */
  lastNodeSilenceMsMax: 15_000,
  /** Engine runs at a time on one node. Further requests go to the next node. */
  concurrentRunsMax: 4,
  /** Text that is spoken at once. The caption shows the rest. */
  spokenCharactersMax: 1_000,
  /** Personal phrases of one user. */
  phrasesMax: 50,
  /** Records in `voice audit`. Beyond it, a node deletes its own oldest; the agent's log keeps them all. */
  auditRecordsMax: 200,
  /** A node keeps this many of its own records, even if the others have filled the audit. */
  auditRecordsOfNodeMin: 20,
} as const;
