/** Limits of admission. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const ADMISSION_LIMITS = {
  /** Characters of a mesh name; a longer one is refused. */
  meshNameCharactersMax: 48,
  /** Characters of a node name, including the suffix that makes it unique; a longer one is truncated. */
  nodeNameCharactersMax: 63,
  /** Founders of one mesh, all of them voters; more are refused. */
  foundersMax: 7,
  /** Bytes of a signed genesis; it must fit into one log entry and one frame at trust level T0. */
  genesisBytesMax: 2_560,
  /** Bytes of a signed membership record; larger ones are refused before they are decoded. */
  recordBytesMax: 1_024,
  /** Bytes of a log entry's body; a larger one is invalid. */
  entryBytesMax: 65_536,
  /** Characters of a token; a longer text is refused unread. */
  tokenCharactersMax: 2_048,
  /** Identities that a token pins; more are refused when it is created. */
  tokenPinsMax: 8,
  /** Addresses that a token carries; further ones are left out. */
  tokenPeersMax: 4,
  /** Characters of one address or hardware hint in a token. */
  tokenTextCharactersMax: 64,
  /** Uses of one token; more are refused when it is created. */
  tokenUsesMax: 1_000,
  /** Shortest validity that can be requested for an invitation. */
  invitationMsMin: SECOND,
  /** Longest validity that can be requested for an invitation. */
  invitationMsMax: 366 * DAY,
  /** Shortest validity of a token. */
  tokenLifeMsMin: MINUTE,
  /** Longest validity of a token. */
  tokenLifeMsMax: 30 * DAY,
  /** Open tokens (not used up, expired or revoked); a further one is refused. */
  tokensOpenMax: 256,
  /** Tokens remembered in total. The oldest closed ones are forgotten, and their reuse is then reported as an unknown token. */
  tokensKeptMax: 1_024,
  /** Characters of a token's label; a longer one is truncated. */
  labelCharactersMax: 64,
  /** Key rotations in one log entry; more use further entries. */
  rotationsPerEntryMax: 8,
  /** Characters of the reason for a ban; a longer one is truncated. */
  reasonCharactersMax: 160,
  /** Bytes of the approvals for one decision; a larger certificate is invalid. */
  certificateBytesMax: 16_384,
  /** Machines remembered from resolved identity conflicts, by boot event; the oldest is forgotten. */
  settledMax: 2_048,
  /** Members' scores in one log entry; more use further entries. */
  scoresPerEntryMax: 48,
  /** Change in a score, in ten-thousandths, at which a voter writes it to the log. */
  scoreStep: 500,
  /** Members of one mesh; further machines are refused. */
  membersMax: 1_024,
  /** Identities ever admitted, including removed ones; further machines are refused. */
  identitiesMax: 8_192,
  /** Token admissions in progress on one voter; further machines get a retry-after. */
  concurrentAdmissionsMax: 8,
  /** Machines waiting for approval; a further one is refused (`LOBBY_FULL`). */
  lobbyEntriesMax: 16,
  /** Waiting machines per hardware or source address, so that one host cannot fill the lobby; more are refused (`LOBBY_FULL`). */
  lobbyPerMachineMax: 4,
  /** Unknown identities from one machine that raise an alert. */
  strangerIdentitiesSuspect: 5,
  /** Delay of that alert, so that it covers most of the burst. */
  strangerAlertDelayMs: 5 * SECOND,
  /** Longest gap between unknown identities that are counted together. */
  strangerWindowMs: 10 * MINUTE,
  /** How long `status` shows the alert after the last attempt. */
  strangerAlertKeptMs: DAY,
  /** Machines tracked for this alert; the one with the fewest identities is forgotten. */
  strangerMachinesMax: 64,
  /** Identities tracked per machine; further ones are not counted. */
  strangerIdentitiesMax: 256,
  /** Addresses tracked per machine; further ones are not counted. */
  strangerAddressesMax: 16,
  /** A waiting machine that is silent for this long leaves the lobby. */
  lobbyMsMax: 10 * MINUTE,
  /** Frames per second from a machine in the lobby; more are throttled. */
  lobbyFramesPerSecond: 2,
  /** How long a denied machine is refused without review. */
  denialMs: 10 * MINUTE,
  /** Denials remembered; the oldest is forgotten. */
  denialsMax: 64,
  /** Bytes of a waiting machine's capabilities; larger ones are dropped. */
  lobbyCapabilitiesBytesMax: 3_072,
  /** Time between two promotions out of quarantine in an `open` mesh. */
  promotionMsMin: HOUR,
  /** Score in ten-thousandths from which a quarantined machine may be promoted. */
  promotionScoreMin: 3_000,
} as const;
