/** Limits and timing of services. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

const MIB = 1_024 * 1_024;

export const SERVICE_LIMITS = {
  /** The most services in one mesh. */
  servicesMax: 500,
  /** The most replicas of one service. */
  replicasMax: 100,
  /** The largest definition of a service without containers, as JSON. */
  specBytesMax: 8 * 1024,
  /** The largest definition of a service with containers, as JSON. */
  containerSpecBytesMax: 96 * 1024,
  /**
   * The largest definition as it is stored. A larger definition is compressed, and refused if it is still too large.
   */
  storedSpecBytesMax: 14 * 1024,
  /**
   * The number of an app's latest versions whose source is kept, besides the versions that run or were last healthy.
   */
  sourcesMax: 6,
  /** The largest request that a deployment's operation stores. With a larger one, a restart of the agent ends it. */
  storedRequestBytesMax: 512 * 1024,
  /** The longest time that `services.deployment` waits for a deployment's state to change. */
  deploymentWaitMsMax: 5 * SECOND,
  /** The longest time between two looks at the replicas of a deployment that somebody follows. */
  deploymentRefreshMs: SECOND,
  /** How long a client that follows a deployment keeps trying to reach its agent. */
  deploymentReconnectMsMax: 60 * SECOND,
  /** The most processes and threads of one replica. */
  processesMax: 1_024,
  /** Default time between SIGTERM and SIGKILL. */
  stopGraceMs: 10 * SECOND,
  /** How long the removal of an app waits for its live folders to get their files back. The copy continues afterwards. */
  returnFoldersMsMax: 600 * SECOND,
  /** The longest time between SIGTERM and SIGKILL that a definition may set. */
  stopTimeoutMsMax: 10 * MINUTE,
  /** The extra time that a stop waits for Podman to remove an app's containers and network. */
  containerRemovalMs: MINUTE,
  /** Delay before a replica that exited starts again. */
  restartMs: 2 * SECOND,
  /** How long a process must stay up to count as healthy, unless it was healthy until its app was stopped. */
  minUptimeMs: 2 * SECOND,
  /** The most connections from one node's containers to the apps of another node. Each UDP port in use counts as one. */
  relayedMax: 512,
  /** How long such a connection may be idle before its container is probed. */
  relayKeepAliveMs: 30 * SECOND,
  /** The most UDP ports of one destination on another node that an app uses at a time; the least recently used gives way. */
  relayedUdpPortsMax: 128,
  /** The most client sockets of one app that get replies from one such port; the least recently used gives way. */
  relayedUdpFlowsMax: 512,
  /** How long such a client gets replies after the last datagram in either direction. */
  relayedUdpIdleMs: 3 * MINUTE,
  /** The bytes that may wait for one such port, in each direction; further datagrams are dropped. */
  relayedUdpQueueBytes: 256 * 1024,
  /** How long a connection that another node has declined is reported, unless a later one succeeds. */
  relayProblemMs: 10 * MINUTE,
  /** Time between health checks. */
  checkMs: 5 * SECOND,
  /** Time between health checks while a replica starts. */
  startingCheckMs: 500,
  /** Time from a start to the first check, and between the first checks of an update. */
  firstCheckMs: 200,
  /** The shortest time between checks of a starting container that does not listen yet. */
  portCheckMsMin: 50,
  /** The number of attempts to make an app's new connections wait during an update. */
  holdTries: 4,
  /** How long a start may wait before its images, ports and secrets are checked again. */
  preparedMs: MINUTE,
  /** The timeout of a health check, and of a call to another node. */
  responseMsMax: 3 * SECOND,
  /** How long a deployment that finds no node waits for an agent that has just stopped, or does not respond yet. */
  agentRestartMsMax: 30 * SECOND,
  /** The time between that deployment's attempts. */
  agentRestartCheckMs: SECOND,
  /** The timeout of a call to a remote device. */
  remoteResponseMsMax: 10 * SECOND,
  /** How long the last report of a remote device stays valid while it is online but does not respond. */
  remoteOutageMsMax: MINUTE,
  /**
   * How long a deployment waits for remote devices to get the private values of a global app, before it reports the
   * wait.
   */
  remoteSharingMsMax: 2 * MINUTE,
  /**
   * The longest time between the leader's requests for an idle remote device's report. The leader also requests one
   * whenever the remote device announces a change.
   */
  remoteReportMsMax: 15 * MINUTE,
  /** The longest pause between a node's attempts to fetch a new version of an app that cannot move off that node. */
  downloadRetryMsMax: 15 * SECOND,
  /**
   * How often a node retries an update that its own restart has interrupted, for an app that cannot move off that node.
   * The new version may have caused the restart.
   */
  interruptionsMax: 2,
  /** Failed checks in a row after which a replica is restarted, unless its checks only report. */
  failedChecksMax: 3,
  /** The default time within which a new process must pass a health check, or else is restarted. */
  startPeriodMs: 2 * MINUTE,
  /**
   * The default time within which new containers must become healthy, plus the start periods of their own checks. They
   * are then reported, but not restarted.
   */
  containerStartPeriodMs: 5 * MINUTE,
  /** How long a new container that listens on none of its published ports counts as starting. */
  listenMs: 30 * SECOND,
  /** The most ports of an app that are probed for its web page. */
  pagePortsMax: 8,
  /** Time between a node's checks that it has the images of the services that could move to it. */
  preloadMs: 5 * SECOND,
  /** The timeout of a health command. */
  healthCommandMsMax: 10 * SECOND,
  /** Failures in a row that make a crash loop. The delay before each further start doubles, up to the maximum. */
  crashLoopFailures: 3,
  /** The shortest time between events about a replica that keeps failing. */
  failureEventMs: 3_600 * SECOND,
  /** Longest delay before a failing replica is started again. */
  backoffMsMax: MINUTE,
  /** How long a process must stay up to count as healthy after repeated failures. */
  recoveryUptimeMs: 10 * SECOND,
  /** How long a process must stay up before its earlier failures are forgotten. */
  stableUptimeMs: MINUTE,
  /**
   * How long the first updated replica must be up without a failure before an update replaces a second healthy replica.
   */
  trialUptimeMs: 10 * SECOND,
  /**
   * How long one container may keep exiting in an update of several containers, after the others have become
   * ready.
   */
  trialExitsMs: 12 * SECOND,
  /**
   * The probation of a new version: until it has been up this long, the last healthy version returns if it keeps
   * failing.
   */
  probationMs: 10 * MINUTE,
  /** Time for a second voter to look up the images of an unattended update. */
  witnessMsMax: 2 * MINUTE,
  /**
   * The number of recoveries within `recoveriesWindowMs` at which a replica is reported, although it is healthy at the
   * moment.
   */
  recoveriesMax: 5,
  /** The period over which a replica's recoveries are counted. */
  recoveriesWindowMs: 24 * HOUR,
  /** The most other nodes that a replica in a crash loop tries before it returns to its original node. */
  movesMax: 2,
  /** The most healthy versions, and the most failed versions, that the scheduler remembers for a service. */
  outcomesMax: 20,
  /** The most entries in a service's history. */
  historyEntriesMax: 20,
  /** The largest history of a service, as JSON. */
  historyBytesMax: 26 * 1024,
  /** The size that the histories of all services share equally, as JSON. Each keeps at least its last two entries. */
  allHistoriesBytesMax: 2 * MIB,
  /** The most stopped services that can be restored. */
  stoppedMax: 32,
  /**
   * The longest time between a node's checks of which service folders hold data. The interval grows to this while the
   * replicas stay unchanged.
   */
  folderScanMsMax: 10 * MINUTE,
  /** Shortest time between a node's checks of which service folders hold data. */
  folderScanMsMin: 2 * SECOND,
  /** How long a service may lack replicas before the problem is critical, so that a failover sends no alert. */
  outageGraceMs: 90 * SECOND,
  /** How long replicas stay assigned to a node after its agent has shut down cleanly, as for an update of roboNet. */
  stoppedGraceMs: MINUTE,
  /** How long a node must have worked before an app returns to it. Each repeated failure makes this four times as long. */
  steadyMsMin: MINUTE,
  /** The longest time for which a node that keeps failing must have worked before an app returns to it. */
  steadyMsMax: 4 * HOUR,
  /** How long a node's failure delays the return of its apps after a further failure. */
  failureMemoryMs: 24 * HOUR,
  /** How long an app's return may be due before `status` fails, and be prevented before the problem is critical. */
  returnMsMax: MINUTE,
  /** How long an app's home node may be offline or drained before `status` fails because the app has another address. */
  awayFromHomeMs: 10 * MINUTE,
  /** How long an agent that has just started waits for other members before it acts without them. */
  startupGraceMs: 15 * SECOND,
  /**
   * How long an agent that has just started waits for a member that has a service's data or is its home.
   * After a power cut of all
   * nodes, some boot much later than others.
   */
  bootGraceMs: 3 * MINUTE,
  /** Time between scheduling rounds, besides those that changes trigger. */
  scheduleMs: 2 * SECOND,
  /** The most services in a mesh at which a node follows each change of the store at once. */
  unpausedServicesMax: 64,
  /** For each further service, the time for which a node collects changes before it follows them together. */
  pausePerServiceMs: 3,
  /** The time between recomputations of the apps' placement while neither the store nor a member changes. */
  layoutMs: 10 * SECOND,
  /**
   * How long a standby may be offline or unable to run its app before it is replaced, if another node can take its
   * place.
   */
  replaceStandbyMs: 10 * MINUTE,
  /** How long all standbys of a volume must be offline before the volume gets an additional standby. */
  addStandbyMs: 2 * MINUTE,
  /** Memory of a node that placement leaves to the system and the agent. */
  systemMemoryBytes: 256 * MIB,
  /** The memory that placement assumes for a replica until it is measured. */
  unmeasuredMemoryBytes: 128 * MIB,
  /** The least memory that placement counts for a replica. */
  memoryBytesMin: 32 * MIB,
  /** The factor by which a replica's memory use must differ from its record before the record is replaced. */
  memoryTolerance: 1.15,
  /** How long memory use must stay lower before its record is lowered. */
  memoryDecayMs: HOUR,
  /** Free disk space that a node needs for each app that fails over to it, for its containers and logs. */
  startDiskBytes: 64 * MIB,
  /** The most log lines in one request to a node. A longer log takes several requests. */
  logLinesMax: 10_000,
  /** The shortest time between checks of the free space of a disk that apps write to. */
  diskCheckMs: 2 * SECOND,
  /** Time between checks of the devices that replicas use or wait for. */
  deviceCheckMs: SECOND,
  /** The number of days within which steady growth must fill a disk for that disk to be reported. */
  diskWarningDays: 14,
} as const;
