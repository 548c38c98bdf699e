/** Limits and timing of services. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

const MIB = 1_024 * 1_024;

export const SERVICE_LIMITS = {
  /** Services in one mesh. */
  servicesMax: 64,
  /** Replicas of one service. */
  replicasMax: 100,
  /** The definition of a service without containers, as JSON. */
  specBytesMax: 8 * 1024,
  /** The definition of a service with containers, as JSON. */
  containerSpecBytesMax: 96 * 1024,
  /** A larger definition is stored compressed, and refused if it is still larger. */
  storedSpecBytesMax: 14 * 1024,
  /** Latest versions of an app whose source is kept, besides those that run or were last healthy. */
  sourcesMax: 6,
  /** Deployments that one node prepares or remembers; it refuses to prepare more. */
  deploymentsMax: 32,
  /** Processes and threads of one replica. */
  processesMax: 1_024,
  /** Default time between SIGTERM and SIGKILL. */
  stopGraceMs: 10 * SECOND,
  /** The longest that a definition may ask for. */
  stopTimeoutMsMax: 10 * MINUTE,
  /** A stop waits this much longer for Podman to remove an app's containers and network. */
  containerRemovalMs: MINUTE,
  /** Delay before a replica that exited starts again. */
  restartMs: 2 * SECOND,
  /** A process must stay up this long to count as healthy. */
  minUptimeMs: 2 * SECOND,
  /** Time between health checks. */
  checkMs: 5 * SECOND,
  /** Time between health checks while a replica starts. */
  startingCheckMs: 500,
  /** Time from a start to the first check. */
  firstCheckMs: 200,
  /** Tries to hold an app's clients for an update. */
  holdTries: 4,
  /** A start that has waited this long checks its images, ports and secrets again. */
  preparedMs: MINUTE,
  /** A health check or a call to another node fails after this time. */
  responseMsMax: 3 * SECOND,
  /** The same for a call to a remote device. */
  remoteResponseMsMax: 10 * SECOND,
  /** While a remote device is online but does not respond, its last report stands for this long. */
  remoteOutageMsMax: MINUTE,
  /** How long a deployment waits for remote devices to get the private values of a global app, before it says so. */
  remoteSharingMsMax: 2 * MINUTE,
  /** The leader asks an idle remote device for its replicas this often, besides when that announces a change. */
  remoteReportMsMax: 15 * MINUTE,
  /** The longest pause between a node's attempts to fetch a new version of its own app. */
  downloadRetryMsMax: 15 * SECOND,
  /** How often a node repeats an update of its own app that its restart has interrupted. The version may be the cause. */
  interruptionsMax: 2,
  /** Failed checks in a row after which a replica is restarted. */
  failedChecksMax: 3,
  /** Containers that use this much of a core are not restarted for that: they may only be too busy to respond. */
  busyCpuPercent: 50,
  /** By default, a new process is restarted if it passes no check within this time. */
  startPeriodMs: 2 * MINUTE,
  /** Containers are reported instead, after this time plus the start periods of their own checks. */
  containerStartPeriodMs: 5 * MINUTE,
  /** A new container that listens on none of its published ports counts as starting for this long. */
  listenMs: 30 * SECOND,
  /** Ports of an app that are asked for its web page. */
  pagePortsMax: 8,
  /** Time between a node's checks that it has the images of the services that could move to it. */
  preloadMs: 5 * SECOND,
  /** A health command fails after this time. */
  healthCommandMsMax: 10 * SECOND,
  /** Failures in a row that make a crash loop. The delay before each further start doubles, up to the maximum. */
  crashLoopFailures: 3,
  /** A replica that keeps failing is recorded as an event this often. */
  failureEventMs: 3_600 * SECOND,
  /** Longest delay before a failing replica is started again. */
  backoffMsMax: MINUTE,
  /** After repeated failures, a process must stay up this long to count as healthy. */
  recoveryUptimeMs: 10 * SECOND,
  /** Earlier failures are forgotten once a process has been up this long. */
  stableUptimeMs: MINUTE,
  /** An update replaces a second healthy replica only after the first has been up this long without a failure. */
  trialUptimeMs: 10 * SECOND,
  /** In an update of several containers, one may keep exiting this long, as while it waits for its database. */
  trialExitsMs: 12 * SECOND,
  /** Until a new version has been up this long, the last healthy one returns if it keeps failing. */
  probationMs: 10 * MINUTE,
  /** Time for a second voter to look up the images of an unattended update. */
  witnessMsMax: 2 * MINUTE,
  /** A replica that fails and recovers this often within `recoveriesWindowMs` is reported, although it is healthy at the moment. */
  recoveriesMax: 5,
  /** The period over which a replica's recoveries are counted. */
  recoveriesWindowMs: 24 * HOUR,
  /** Other nodes that a replica in a crash loop tries before it returns to its own. */
  movesMax: 2,
  /** Healthy versions, and failed ones, that the scheduler remembers for a service. */
  outcomesMax: 20,
  /** Entries in a service's history. */
  historyEntriesMax: 20,
  /** A service's history as JSON. */
  historyBytesMax: 26 * 1024,
  /** Stopped services that can be restored. */
  stoppedMax: 32,
  /** Time between a node's checks of which service folders hold data. It grows while the replicas stay as they are. */
  folderScanMsMax: 10 * MINUTE,
  /** Shortest time between a node's checks of which service folders hold data. */
  folderScanMsMin: 2 * SECOND,
  /** A service may lack replicas this long before that is critical, so that a failover sends no alert. */
  outageGraceMs: 90 * SECOND,
  /** Replicas stay on a node this long after its agent stopped in order, as for an upgrade. */
  stoppedGraceMs: MINUTE,
  /** An agent that has just started waits this long for other members before it acts without them. */
  startupGraceMs: 15 * SECOND,
  /** The same for a member that has a service's data. After a power cut of all nodes, some boot much later than others. */
  bootGraceMs: 3 * MINUTE,
  /** Time between scheduling rounds, besides those that changes trigger. */
  scheduleMs: 2 * SECOND,
  /** Apps are placed anew this often while neither the store nor a member changes. */
  layoutMs: 10 * SECOND,
  /** A standby that is offline or cannot run its app for this time is replaced, if another node can take its place. */
  replaceStandbyMs: 10 * MINUTE,
  /** Volumes get a further standby once all of theirs have been offline for this time. */
  addStandbyMs: 2 * MINUTE,
  /** Memory of a node that placement leaves to the system and the agent. */
  systemMemoryBytes: 256 * MIB,
  /** The memory that placement assumes for a replica until it is measured. */
  unmeasuredMemoryBytes: 128 * MIB,
  /** The least memory that placement counts for a replica. */
  memoryBytesMin: 32 * MIB,
  /** A recorded memory use is replaced when it is wrong by this factor. */
  memoryTolerance: 1.15,
  /** How long memory use must stay lower before its record is lowered. */
  memoryDecayMs: HOUR,
  /** Free disk space that a node needs for each app that fails over to it, for its containers and logs. */
  startDiskBytes: 64 * MIB,
  /** Log lines per replica in one request. */
  logLinesMax: 1_000,
  /** Characters of one log line. */
  logLineCharactersMax: 2_000,
  /** The shortest time between looks at the free space of a disk that apps write to. */
  diskCheckMs: 2 * SECOND,
  /** Time between checks of the devices that replicas use or wait for. */
  deviceCheckMs: SECOND,
  /** A disk that steady growth will fill within this many days is reported. */
  diskWarningDays: 14,
} as const;
