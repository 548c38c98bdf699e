/** Limits of admission. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const ADMISSION_LIMITS = {
  /** The most characters in a mesh name; a longer name is refused. */
  meshNameCharactersMax: 48,
  /** The most characters in a node name, including the suffix that makes it unique; a longer name is truncated. */
  nodeNameCharactersMax: 63,
  /** The most founders of one mesh, all of them voters; more are refused. */
  foundersMax: 7,
  /** The largest signed genesis. It must fit into one log entry, and into one frame at trust level T0. */
  genesisBytesMax: 2_560,
  /** The largest signed membership record; a larger record is refused before it is decoded. */
  recordBytesMax: 1_024,
  /** The largest body of a log entry about membership; a larger body is invalid. */
  entryBytesMax: 65_536,
  /** The most characters in an invitation token; a longer text is refused without parsing. */
  tokenCharactersMax: 2_048,
  /** The most voter identities that an invitation pins, by which the joining machine recognises the mesh. */
  tokenPinsMax: 8,
  /** The most member addresses in an invitation; further addresses are left out. */
  tokenPeersMax: 4,
  /** The most characters in one address or serial number in an invitation. */
  tokenTextCharactersMax: 64,
  /** The most uses of one invitation; more are refused when it is created. */
  tokenUsesMax: 1_000,
  /** Shortest validity that can be requested for an invitation. */
  invitationMsMin: SECOND,
  /** Longest validity that can be requested for an invitation. */
  invitationMsMax: 366 * DAY,
  /** Shortest validity of a token. */
  tokenLifeMsMin: MINUTE,
  /** Longest validity of a token. */
  tokenLifeMsMax: 30 * DAY,
  /** The most invitations that are open (not used up, expired or revoked) at once; a further invitation is refused. */
  tokensOpenMax: 256,
  /**
   * The most invitations that are remembered. The oldest that are no longer open are forgotten, and their reuse is then
   * reported as an unknown token.
   */
  tokensKeptMax: 1_024,
  /** The most characters in an invitation's label; a longer label is truncated. */
  labelCharactersMax: 64,
  /** The most key rotations in one log entry; more use further entries. */
  rotationsPerEntryMax: 8,
  /** The most characters in the reason for a ban; a longer reason is truncated. */
  reasonCharactersMax: 160,
  /** The largest certificate, which holds the approvals of one decision; a larger certificate is invalid. */
  certificateBytesMax: 16_384,
  /** The most machines that are remembered from resolved identity conflicts; the oldest is forgotten. */
  settledMax: 2_048,
  /** The most trust scores in one log entry; more use further entries. */
  scoresPerEntryMax: 48,
  /** The change in a trust score, in ten-thousandths, at which a voter writes the score to the log. */
  scoreStep: 500,
  /** The most members of one mesh; further machines are refused. */
  membersMax: 1_024,
  /** The most identities that a mesh ever admits, including removed ones; further machines are refused. */
  identitiesMax: 8_192,
  /** The most admissions by invitation in progress on one voter; further machines are told when to retry. */
  concurrentAdmissionsMax: 8,
  /** The most machines that wait for approval; a further machine is refused (`LOBBY_FULL`). */
  lobbyEntriesMax: 16,
  /**
   * The most waiting machines per hardware or source address, so that one host cannot fill the lobby; more are refused
   * (`LOBBY_FULL`).
   */
  lobbyPerMachineMax: 4,
  /** The number of unknown identities from one machine that raises an alert. */
  strangerIdentitiesSuspect: 5,
  /** The delay of the alert about unknown identities, so that it covers most of a burst. */
  strangerAlertDelayMs: 5 * SECOND,
  /** Longest gap between unknown identities that are counted together. */
  strangerWindowMs: 10 * MINUTE,
  /** How long `status` shows the alert about unknown identities after the last attempt. */
  strangerAlertKeptMs: DAY,
  /**
   * The most machines tracked for the alert about unknown identities; the machine with the fewest identities is
   * forgotten.
   */
  strangerMachinesMax: 64,
  /** The most unknown identities tracked per machine; further identities are not counted. */
  strangerIdentitiesMax: 256,
  /** The most addresses tracked per machine that presents unknown identities; further addresses are not recorded. */
  strangerAddressesMax: 16,
  /** The time without a message after which a machine that waits for approval is dropped from the lobby. */
  lobbyMsMax: 10 * MINUTE,
  /** The most frames per second from a machine that waits for approval; more are throttled. */
  lobbyFramesPerSecond: 2,
  /** How long a denied machine is refused without review. */
  denialMs: 10 * MINUTE,
  /** The most denied machines that are remembered; the oldest is forgotten. */
  denialsMax: 64,
  /** The largest capability description of a machine that waits for approval; a larger description is dropped. */
  lobbyCapabilitiesBytesMax: 3_072,
  /** The shortest time between two promotions out of quarantine in an `open` mesh. */
  promotionMsMin: HOUR,
  /** The lowest trust score, in ten-thousandths, at which a quarantined machine may be promoted. */
  promotionScoreMin: 3_000,
} as const;
