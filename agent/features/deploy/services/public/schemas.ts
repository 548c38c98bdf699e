/** The data that the methods of services exchange. */
import * as z from 'zod';
import { CONTAINER_STATES } from '#agent/platform/workloads/containers.ts';
import { serviceName, text, serviceSpec } from './spec.ts';
import { WAIT_LIMITS_MS, type WaitReason } from '#agent/features/deploy/volumes/public/wait.ts';

export const containerStatus = z.object({
  name: z.string(),
  state: z.enum(CONTAINER_STATES),
  cpuPercent: z.number().optional().describe('100 is one core'),
  memoryBytes: z.number().optional().describe('without the page cache'),
  uptimeMs: z.number().optional().describe('while it runs'),
  restarts: z.int().optional().describe('since the agent last started it'),
  exitCode: z.int().optional().describe('of its last exit'),
});
export type ContainerView = z.infer<typeof containerStatus>;

export const lastRun = z.object({
  at: z.number(),
  node: z.string().optional().describe('where it ran'),
  failure: z.string().optional().describe('absent if it succeeded'),
  exitCode: z.int().optional(),
});
const scheduleStatus = z.object({
  name: z.string(),
  container: z.string(),
  next: z.number().describe('in the past while a run waits'),
  runningSince: z.number().optional(),
  last: lastRun.optional().describe('the last run that has ended'),
  overdue: z.string().optional().describe('why the next run has not started in time'),
});
export type ScheduleStatus = z.infer<typeof scheduleStatus>;

const replicaStatus = z.object({
  version: z.string(),
  runningVersion: z
    .string()
    .optional()
    .describe('the earlier version, while it still runs because `version` has not started'),
  state: z.enum(['starting', 'healthy', 'failing', 'stopping', 'unreachable']),
  restarts: z.int(),
  detail: z.string().nullable().describe('why it is not healthy'),
  exitCode: z.int().optional().describe('if it is failing because its command exited'),
  failures: z.int().optional().describe('exits and failed starts since it last stayed up for a minute'),
  failedToStart: z.boolean().optional().describe('it failed before a process ran, so its log does not have the cause'),
  isBlocked: z.boolean().optional().describe('it cannot start, because its volumes are unavailable'),
  isLeftRunning: z.boolean().optional().describe('it keeps failing its checks, and is not restarted for that'),
  isServing: z.boolean().optional().describe('it is not healthy, but the containers behind its name work'),
  isReachable: z
    .boolean()
    .optional()
    .describe('it does not pass its checks, but runs, and gets the requests that no healthy replica can take'),
  closedPort: z.string().optional().describe('it is healthy, but nothing listens behind its name'),
  page: z
    .object({ port: z.int().min(1).max(65_535), isTls: z.boolean(), rejectsForwardedFor: z.boolean() })
    .optional()
    .describe('the port of its node that responds with its web page'),
  isUpdating: z.boolean().optional().describe('its clients are held until an update is committed or undone'),
  isRejected: z.boolean().optional().describe('this version has failed before any client reached it'),
  isInterrupted: z.boolean().optional().describe('it was rejected without being at fault, as after a power cut'),
  awaitsChoiceAfter: z
    .string()
    .optional()
    .describe('a failed update has stopped it until the owner chooses its data; the id of that deployment'),
  wait: z
    .object({
      reason: z.enum(Object.keys(WAIT_LIMITS_MS) as WaitReason[]).catch('busy'),
      remainingMs: z.int().describe('negative once it is overdue'),
    })
    .optional()
    .describe('what it waits for; `detail` has the words'),
  postponed: z.string().optional().describe('the change that waits for a hold or the weekly window of its node'),
  restartsTogether: z
    .boolean()
    .optional()
    .describe('its containers were started as one unit, so a change restarts them all'),
  isStable: z.boolean().optional().describe('it has been up for a minute'),
  healthyMs: z.int().optional().describe('how long its agent has seen it healthy without interruption'),
  isOnTrial: z.boolean().optional().describe('it has not yet been up for 10 s, or has just failed'),
  earlyFailures: z
    .int()
    .optional()
    .describe('exits and failed checks of this version; absent once it has stayed up for ten minutes'),
  recoveries: z.int().optional().describe('how often it failed and recovered in the last 24 hours'),
  cpuPercent: z.number().optional().describe('100 is one core'),
  memoryBytes: z.number().optional(),
  containers: z.array(containerStatus).readonly().optional().describe('all but those that are `stopped`'),
  schedules: z.array(scheduleStatus).optional().describe('the scheduled commands that this replica runs'),
  stopped: z.array(z.string()).readonly().optional().describe('the containers that it has stopped for the owner'),
  withheld: z
    .array(z.object({ container: z.string(), device: z.string() }))
    .readonly()
    .optional()
    .describe('the containers that are not started, and the missing device for which each waits'),
});
export type ReplicaStatus = z.infer<typeof replicaStatus>;

export const nodeReport = z.object({
  refusal: z.string().nullable(),
  specFormat: z.int().optional().describe('of the definitions that it reads'),
  isShuttingDown: z.boolean().optional().describe('only from a node to which an app is about to return'),
  lacksImagesOf: z.array(serviceName).optional().describe('services that could move to it, but not start there yet'),
  liveFolders: z
    .array(z.object({ name: serviceName, failure: z.string().optional() }))
    .optional()
    .describe("the folders that lack files of their own, with their app's name"),
  replicas: z.array(replicaStatus.extend({ name: serviceName })),
});
export type NodeReport = z.infer<typeof nodeReport>;

export const dataFolder = z.object({ name: serviceName, path: z.string().max(500) });
export type DataFolder = z.infer<typeof dataFolder>;

export const serviceView = z.strictObject({
  name: serviceName,
  spec: serviceSpec,
  previous: serviceSpec.nullable().describe('what `--rollback` returns to'),
  revision: z.int(),
  version: z
    .string()
    .describe('digest of everything in `spec` but `replicas`, `publish`, and how it is updated and fails over'),
  links: z.array(z.string()).optional().describe('where clients reach it, if it is published'),
  isMovingIn: z.boolean().optional().describe('it is stopped until its data has arrived from Docker'),
  state: z
    .enum(['healthy', 'starting', 'updating', 'degraded', 'exited'])
    .describe(
      '`healthy`: it runs as defined, which includes no replica if `spec.replicas` is 0; `exited`: as for a replica',
    ),
  replicas: z.array(
    replicaStatus.extend({
      state: z
        .enum([...replicaStatus.shape.state.options, 'exited'])
        .describe("`exited`: nothing has failed, but all its containers have ended, or one in the host's network"),
      node: z.string(),
      aid: z.string(),
      isMonitored: z.boolean().optional().describe('of a global service: its stage of an update has not ended'),
      runsInPart: z.boolean().optional().describe('it is failing only because containers are `withheld`'),
      isPinned: z.boolean().optional().describe('of a global service: updates leave this node out'),
      isAway: z.boolean().optional().describe('its node is offline, and is expected to be at times'),
      failedVersion: z.string().optional().describe('of a global service: the last update that failed on this node'),
      images: z
        .record(z.string(), z.string())
        .optional()
        .describe('by container, if it runs another version than `spec`'),
    }),
  ),
  stoppedOn: z.array(z.string()).optional().describe('the nodes on which a global service was stopped'),
  pendingOn: z.array(z.string()).optional().describe('the nodes that are about to get a replica of a global service'),
  unplaced: z.string().nullable().describe('why some replicas have no node'),
  stalled: z.string().nullable().optional().describe('why the definition is not being rolled out'),
  author: z.string().nullable().optional().describe('whose rights it runs with'),
  updatedBy: z.string().optional().describe('the node that may update its images unattended'),
  isProtected: z.boolean().optional().describe("its changes and data need an admin's key or an approval"),
  leftBehind: z
    .array(z.object({ node: z.string(), path: z.string() }))
    .optional()
    .describe('folders with data on nodes where it no longer runs'),
});
export type ServiceView = z.infer<typeof serviceView>;

export const applied = z.object({
  change: z.enum(['created', 'updated', 'unchanged']),
  /** One line for each changed field, such as "replicas: 1 -> 3". */
  diff: z.array(z.string()),
  version: z.string(),
  needsApproval: z.boolean(),
  /**
   * The id of the approval request, for `approved()`, or null if there is none. The service changes when the request is
   * approved.
   */
  request: z.string().nullable(),
});
export type Applied = z.infer<typeof applied>;

export const versionView = z.object({
  version: z.string(),
  at: z.number().nullable().describe('when it was last deployed'),
  author: z.string().nullable(),
  state: z.enum(['current', 'replaced', 'failed', 'unproven']).describe('`unproven`: not known to have been healthy'),
  wasInterrupted: z.boolean().optional().describe('it failed without being at fault, as in a power cut'),
  images: z.array(z.object({ container: z.string(), image: z.string(), digest: z.string().nullable() })),
  snapshot: z.object({ id: z.string(), at: z.number() }).nullable().describe('the data as this version last left it'),
});
export type VersionView = z.infer<typeof versionView>;

export const spreadMove = z.object({
  name: serviceName,
  from: z.string(),
  to: z.string(),
  fromId: z.string(),
  toId: z.string(),
  needsCopy: z.boolean().describe('its volumes are first copied whole'),
  warnings: z.array(z.string()).readonly().optional().describe('of a planned move'),
  state: z.enum(['planned', 'moving', 'moved']),
});
export type SpreadMove = z.infer<typeof spreadMove>;

export const changeAction = z.enum(['created', 'updated', 'scaled', 'stopped', 'restored', 'undone']);
export type ChangeAction = z.infer<typeof changeAction>;
export const historyEntry = z.object({
  name: serviceName,
  at: z.number().nullable().describe('null for a definition that an older agent stored'),
  action: changeAction,
  author: z.string().nullable(),
  spec: serviceSpec.nullable().describe('null after a stop'),
  version: z.string().nullable(),
  outcome: z.enum(['healthy', 'failed']).nullable().describe('null if unknown'),
});
export type HistoryEntry = z.infer<typeof historyEntry>;

export const logLine = z.object({
  at: z.number(),
  text: z.string(),
  version: z.string().optional(),
  container: z.string().optional(),
});
export const nodeLogLine = logLine.extend({
  node: z.string(),
  isError: z.boolean().describe("`text` says why this node's log cannot be read"),
});
export type NodeLogLine = z.infer<typeof nodeLogLine>;

export const execOutput = z.union([
  z.object({ stream: z.enum(['stdout', 'stderr']), data: z.string().describe('base64') }),
  z.object({ code: z.int() }),
]);
export type ExecOutput = z.infer<typeof execOutput>;
export const nodeNeeds = z.object({
  node: z.string(),
  name: z.string(),
  packages: z.boolean().describe('it lacks Podman, btrfs-progs or restic'),
  secrets: z.array(z.object({ name: z.string(), from: z.string().nullable().describe('an online reader') })),
});
export type NodeNeeds = z.infer<typeof nodeNeeds>;

export const folderListing = z.object({
  hashes: z.array(z.tuple([text, z.string().length(64)])),
  executables: z.array(text).default([]),
  origin: text.describe('the computer and folder that were read'),
  unread: z.array(text).readonly(),
  fetched: z
    .array(z.tuple([text, z.string().length(64)]))
    .optional()
    .describe('the hashes that files had when the owner copied them out of the app'),
});
export type FolderListing = z.infer<typeof folderListing>;
export const fileComparison = z.object({
  hasManifest: z.boolean(),
  /** Whether the owner has changed a file since the last delivery. */
  isEdited: z.boolean(),
  sent: z.array(z.string()),
  /** The files of `sent` that the app has changed, and that the owner has fetched since. */
  rebased: z.array(z.string()).optional(),
  /** Edited files that the app already has with the same content, or that the owner has only fetched from it. */
  settled: z.array(z.string()),
  /**
   * The files that both the owner and the app have changed. For the first few, `text` is the start of the app's
   * version.
   */
  conflicts: z.array(z.object({ path: z.string(), text: z.string().optional() })),
  /** The files that the owner has removed, but whose copies stay in the volume. */
  removed: z.array(z.string()),
  deleted: z.array(z.string()),
});
export type FileComparison = z.infer<typeof fileComparison>;

export const appKeysRequest = z.object({
  revision: z.int().describe("of the device's copy of the store"),
  held: z.array(z.string()).readonly().describe('the apps whose keys the device has'),
  wasMember: z.boolean().describe('the device was an ordinary member, and may have the images of any app'),
});
export type AppKeysRequest = z.infer<typeof appKeysRequest>;

export const appKeysResponse = z.object({
  revision: z.int().describe('of the store from which the response was made'),
  keys: z.instanceof(Uint8Array),
  revoked: z.array(z.string()).describe('the apps whose keys the device must delete'),
  awaited: z.array(z.string()).describe('the apps that are placed on the device, and whose keys it may not have'),
  formerDigests: z.array(z.string()).describe("the images of other nodes' apps that the device may have"),
});
export type AppKeysResponse = z.infer<typeof appKeysResponse>;
