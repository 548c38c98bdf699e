/** Limits and timing of volumes. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

const MIB = 1_024 * 1_024;

export const VOLUME_LIMITS = {
  /** Time between snapshots of a volume that changes, and between renewals of the lease. */
  roundMs: 2 * SECOND,
  /** How long each step of an import on a remote device waits for the link. Its app is stopped meanwhile. */
  remoteImportWaitMs: 2 * MINUTE,
  /** Time between snapshots of a volume that has no standby. */
  quietCheckMs: MINUTE,
  /** What snapshots and their transfer may write to an SD card, eMMC or USB stick, beyond the apps' own data. */
  cardBytesPerDay: 1_500_000_000,
  /** The number of changes in a row that are copied without delay after a quiet time, even on an SD card. */
  burstChanges: 5,
  /** The longest time that the write budget of an SD card delays the copy of a change. */
  windowMsMax: 15 * MINUTE,
  /** The most streams that a standby logs. A takeover must first replay them. */
  loggedStreamsMax: 24,
  /** The largest stream that a standby logs. */
  loggedBytesMax: MIB / 4,
  /**
   * The shortest time after which a standby gets its logged changes again as one stream to apply. The time grows with
   * the replication window.
   */
  checkpointMsMin: 2 * MINUTE,
  /** The longest time after which a standby gets its logged changes again as one stream to apply. */
  checkpointMsMax: 15 * MINUTE,
  /** The length of a lease: a service is frozen this long after its node last confirmed that it holds the volumes. */
  leaseMs: 10 * SECOND,
  /** The length of a lease after the agent has shut down cleanly, as for an update of roboNet. */
  pausedLeaseMs: MINUTE,
  /** How long the holder waits for a standby's promise before it renews its lease through the quorum. */
  promiseMsMax: 3 * SECOND,
  /** How long all standbys must promise in time before the holder stops renewing through the quorum. */
  steadyMs: 10 * SECOND,
  /** How long after its request an overloaded holder still accepts a promise. The lease counts from the request. */
  latePromiseMsMax: 20 * SECOND,
  /** How long a holder's disk must be unavailable before a standby takes over. */
  diskFailureMs: 10 * SECOND,
  /**
   * How long a holder's disk must complete none of its requests before a standby takes over. Linux resets a USB disk
   * after 30 s, which may revive it.
   */
  diskStallMs: 40 * SECOND,
  /**
   * The longest time that a standby which was cut off itself gives the holder to reach it again. It allows twice the
   * length of the outage, up to this.
   */
  reconnectMsMax: 15 * SECOND,
  /** The time between the takeover attempts of standbys with equally new copies. */
  successorStepMs: 4 * SECOND,
  /** The longest time for fetching the former holder's last changes. A successor then starts without them. */
  lastChangesMsMax: 30 * SECOND,
  /** The most leases that one call renews. */
  renewalsPerCall: 64,
  /** The most snapshots that the response to a renewal lists. */
  listedSnapshotsMax: 2_000,
  /** How long the holder waits for its standbys after a restart, in case they have newer data. */
  compareMs: 10 * SECOND,
  /** How long a pinned holder waits after a reboot for standbys that were offline before. */
  rejoinMs: 30 * SECOND,
  /** How long an app that keeps its address or its live folders waits for a node that reboots. It then fails over. */
  rebootWaitMs: 3 * MINUTE,
  /** How long volumes stay on a new holder before they return to their app's home node, which may be shutting down. */
  returnDelayMs: 30 * SECOND,
  /** How long a move waits for volumes that follow another app to the node of their shared address. */
  followMsMax: 30 * MINUTE,
  /** The least time without a renewal after which a standby takes over, whatever its failure detector reports. */
  silenceMsMin: 5 * SECOND,
  /**
   * How long two nodes must both have a device name before it counts as shared. This outlasts the detection of a dead
   * node.
   */
  twinDeviceMs: 30 * SECOND,
  /** Epochs that a takeover from a pinned holder skips, because that holder may live and begin epochs of its own. */
  forcedEpochStep: 1_000,
  /** How much longer a snapshot is kept after a backup or an export has read it. */
  holdMs: MINUTE,
  /** How much longer than the lease a new holder waits, to allow for the fence and for clocks that differ in rate. */
  fenceMarginMs: 2 * SECOND,
  /** The time that is added to a reported loss, because the holder's report of a copy's age takes time to arrive. */
  transitMs: SECOND,
  /**
   * The greatest age of a copy with which a standby takes over by itself, even with `failover: always`, plus any delay
   * from the write budget of an SD card.
   */
  takeoverAgeMsMax: MINUTE,
  /** The age from which a failover keeps the changes that an app has not synced. Linux writes them back after as long. */
  unsyncedMsMax: 30 * SECOND,
  /** The age at which a change that was not synced is sent to the complete standbys, whatever their window. */
  unsyncedRoundMs: 12 * SECOND,
  /** How long a sync waits for its snapshot before the holder goes on without complete standbys. */
  syncSnapshotMsMax: 8 * SECOND,
  /** How long a sync waits for a standby to receive its snapshot. That standby then stops being complete. */
  syncTransferMsMax: 3 * SECOND,
  /** How long a sync of a stopping service waits for its snapshot or a standby, so that its grace period suffices. */
  stoppingSyncMsMax: 500,
  /** How long a node that shuts down waits for the holders to do without it. */
  departureMsMax: 10 * SECOND,
  /** How long a sync waits while the holder's own disk hangs or fails, so that a complete standby can take over. */
  failingDiskSyncMsMax: 90 * SECOND,
  /** The lasting time between the syncs of one app that can wait for a standby. Faster syncs leave it incomplete. */
  syncIntervalMs: 800,
  /** The number of syncs in a row that can wait for a standby after a quiet time. */
  syncBurst: 10,
  /** The same as `syncIntervalMs` for a copy from or to an SD card, unless its replication window is longer. */
  cardSyncIntervalMs: 30 * SECOND,
  /** The number of syncs by which an app may exceed `cardSyncIntervalMs` after a quiet minute. */
  cardSyncBurst: 60,
  /** How long a standby must be steady, and the app's syncs within their budget, before it becomes complete again. */
  rejoinQuietMs: MINUTE,
  /** The timeout of a call to another node. */
  responseMsMax: 3 * SECOND,
  /** How long a transfer of a snapshot may make no progress before it fails. */
  stallMsMax: MINUTE,
  /** The age at which a copy is reported as lagging. */
  lagWarningMs: MINUTE,
  /** The age at which a lagging copy sends an alert. */
  lagAlertMs: 5 * MINUTE,
  /** How long a holder may be unreachable before its volumes are reported as waiting. */
  waitingGraceMs: 45 * SECOND,
  /** Delay before a failed move or transfer is tried again. */
  retryMs: 10 * SECOND,
  /** The longest delay before a long transfer that has failed many times is tried again. */
  retryMsMax: 60 * MINUTE,
  /** Running time after which a node reads its copies to find damage. */
  verifyMs: 30 * DAY,
  /** Shortest time between a standby's checks of its copies for damage. It spends a 200th of its time on them. */
  verifyStandbyMsMin: 6 * HOUR,
  /** Longest time between a standby's checks of its copies for damage. */
  verifyStandbyMsMax: 7 * DAY,
  /**
   * How long a planned move waits for its target to check its copy for damage. The check then continues while the app
   * runs.
   */
  verifyBeforeMoveMs: 30 * SECOND,
  /** Time between searches for nested subvolumes, once one is known. A search then walks all files. */
  nestedRecheckMs: 10 * MINUTE,
  /** The most damaged files that are remembered for one service. */
  damagedFilesMax: 100,
  /** Time between checks of the free space and of btrfs's error count. */
  spaceCheckMs: 30 * SECOND,
  /** The space that the pool's image file leaves free on its disk, but at most a tenth of that disk. */
  reserveBytes: 256 * MIB,
  /** The most freed space that the pool's image file keeps before it is returned to the disk. A small disk has less. */
  slackBytesMax: 128 * MIB,
  /**
   * The largest transfer that a standby accepts while only the reserve is free. A larger transfer needs twice the
   * reserve.
   */
  smallTransferBytes: MIB,
  /** The least space that snapshots must hold to be deleted for their space. */
  freedBytesMin: 16 * MIB,
  /** The least space that snapshots must hold for `volume prune` without a file to delete them. */
  prunedBytesMin: MIB,
  /** The free space above which a disk is never reported as low. Otherwise it is reported below a tenth of its size. */
  ampleBytes: 5_120 * MIB,
  /** The number of latest snapshots that each node keeps. */
  latestSnapshots: 2,
  /** The number of latest minutes with changes for which each node keeps a snapshot. */
  minutelySnapshots: 10,
  /** Ten-minute periods with changes for which a snapshot is kept, by default. */
  tenMinutelySnapshots: 36,
  /** Hours with changes for which a snapshot is kept, by default. */
  hourlySnapshots: 24,
  /** Days with changes for which a snapshot is kept, by default. */
  dailySnapshots: 14,
  /** The most that the counts of `volume retention` may add up to. */
  retainedSnapshotsMax: 300,
  /** The pause in changes after which the preceding recent snapshot is also kept. */
  pauseMs: 5 * SECOND,
  /** The number of snapshots that are kept from before restores and imports. */
  labelledSnapshots: 10,
  /** The number of earliest snapshots from before recent restores and imports that are also kept. */
  recentUndoSnapshots: 30,
  /** How long a restore or import counts for `recentUndoSnapshots`. */
  recentUndoMs: 7 * DAY,
  /** The period from which the earliest snapshots from before a forced takeover are also kept. */
  recentFailoverMs: 35 * DAY,
  /** The number of snapshots that are kept from before a service's updates, and also of those taken on request. */
  markedSnapshots: 10,
  /** The most failovers and undone updates whose abandoned snapshots are recognized. */
  forksMax: 50,
  /** The most undismissed losses that are reported for a service. The oldest then goes, and its snapshot stays. */
  lossesMax: 50,
  /** The most snapshots of a service's unreplicated changes that are copied. Further ones stay on their node. */
  setAsideMax: 100,
  /** Time between the attempts to copy such a snapshot. */
  setAsideRoundMs: 5 * SECOND,
  /** The longest time that a former holder waits for the copy before it offers the snapshot again. */
  setAsideCopyMsMax: HOUR,
  /** Default time for measuring the space of snapshots. */
  usageMs: 5 * SECOND,
  /** Longest time for measuring the space of snapshots. */
  usageMsMax: 10 * MINUTE,
  /** The most files that one call of `volumes.read-files` reads. */
  filesReadAtOnceMax: 200,
} as const;
