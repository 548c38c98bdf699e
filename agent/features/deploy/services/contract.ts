/** What the services feature offers to clients and other features. */
import * as z from 'zod';
import type { StandingRule } from '#agent/lib/requests/standing-approval.ts';
import { imagesInUseMethod } from '#agent/features/deploy/images/contract.ts';
import { deploymentPlan, deploymentView, deployRequest, versionPrefix } from './public/deployment.ts';
import { fileProblems, sourceView } from './public/source.ts';
import { digestSchema, containerName, containerSpec, imagePin } from '#agent/platform/workloads/container-spec.ts';
import type { DeploymentOrder, PlannedMove } from './public/operations.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { approvalReason, nodeReference, nothing, skipRemote } from '#agent/platform/contract/inputs.ts';
import { revertNodeMethod } from '#agent/platform/contract/revert.ts';
import { terminalSize } from '#agent/platform/workloads/terminal.ts';
import { guest, guestApproval } from './public/guest.ts';
import { errors } from './public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import { scheduleName, serviceName, text, serviceSpec } from './public/spec.ts';
import {
  appKeysRequest,
  appKeysResponse,
  nodeReport,
  dataFolder,
  serviceView,
  applied,
  versionView,
  spreadMove,
  historyEntry,
  logLine,
  nodeLogLine,
  execOutput,
  nodeNeeds,
  folderListing,
  fileComparison,
} from './public/schemas.ts';
import { tunnelMessage } from '#agent/platform/calls/tunnel.ts';
import type { StepContext } from '#agent/platform/feature.ts';
import type { CatalogUpdates } from './public/catalog-update.ts';

const named = z.strictObject({ name: serviceName });
const inContainer = { name: serviceName, container: containerName.optional().describe('needed if it has several') };
const replicaNode = nodeReference.optional().describe('default: the first replica');
const execCommand = z.array(text).readonly();
const execOptions = {
  oneOff: z.boolean().optional().describe('in a temporary copy of the container; an empty command is then its own'),
  archive: z
    .strictObject({ direction: z.enum(['out', 'in']), path: text.startsWith('/') })
    .optional()
    .describe('instead of a command: print this path as a tar archive, or unpack the input in this folder'),
  guest: guest.optional().describe('instead of a container of the app: run this one beside them, once'),
  schedule: scheduleName.optional().describe('instead of a command: run this scheduled command now'),
  user: containerSpec.shape.user,
  terminal: terminalSize
    .extend({
      term: z
        .string()
        .regex(/^[\w.+-]{1,64}$/)
        .catch('xterm'),
    })
    .optional()
    .describe('the input is then as for `terminal.open`'),
};
const hostPaths = z.array(z.string().startsWith('/').max(500)).max(256).readonly();
const cursorLine = logLine.extend({ cursor: z.string() });
const logQuery = {
  name: serviceName,
  container: containerName.optional(),
  since: z.number().min(0).optional(),
  until: z.number().min(0).optional(),
};

const deploymentQuery = { name: serviceName, id: z.string().max(100).optional().describe('default: the latest') };
const drillRequest = named.extend({ bytes: z.int().min(0).describe('of the archives') });
const drillResult = z.object({ ok: z.boolean(), text: z.string() });
const hostPathOf = { name: serviceName, path: z.string().max(500) };

export const contract = {
  highRiskCommands: {
    'services.allow-run': {
      summary: 'Let a service of an inactive profile run once with its grants, within ten minutes.',
      risk: 'policy',
      input: guestApproval,
    },
    'services.prepare-node': {
      summary: 'Install packages on a node, and let it read secrets.',
      risk: 'policy',
      input: nodeNeeds.extend({ secrets: z.array(z.string()) }),
    },
  },
  api: {
    'services.plan': {
      summary: 'What a deployment would change. It runs the checks of `services.deploy`, and stores nothing.',
      role: 'admin',
      risk: 'read',
      touches: { app: 'name', action: 'change it', orApproval: true },
      upload: true,
      input: deployRequest,
      output: deploymentPlan,
    },
    'services.deploy': {
      summary:
        'Start to deploy, update, roll back, stop or start an app or service. It runs as an operation, without the client; follow it with `services.deployment`.',
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'change it', orApproval: true },
      safeguard: 'undo',
      timeline: 'deploy {name}',
      upload: true,
      input: deployRequest,
      output: deploymentView,
    },
    'services.deployment': {
      summary: 'The state of a deployment, on any node; null if the service has had none.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        ...deploymentQuery,
        after: z.string().max(64).optional().describe('the `tag` of a state; waits up to 5 s for another state'),
      }),
      output: deploymentView.nullable(),
    },
    'services.cancel': {
      summary: 'Cancel a deployment that this node is preparing. Returns false if it is too late.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'cancel a deployment',
      input: z.strictObject({ id: z.string().max(100) }),
      output: z.boolean(),
    },
    'services.check': {
      summary: "The errors and warnings of a target's Compose files, with their lines.",
      role: 'admin',
      risk: 'read',
      touches: { app: 'name', action: 'change it', orApproval: true },
      upload: true,
      input: deployRequest.pick({ name: true, target: true }),
      output: z.object({ errors: fileProblems, warnings: fileProblems }),
    },
    'services.source': {
      summary: 'The files that an app was deployed from; null if the mesh has none.',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      reveals: { what: 'the private files of {name}', when: 'withPrivate', code: 'SERVICE_SOURCE_READ' },
      input: named.extend({
        version: versionPrefix.optional(),
        withPrivate: z.boolean().default(false).describe("needs an admin's key"),
      }),
      output: sourceView.nullable(),
    },
    'services.apply': {
      summary:
        "Create a service or replace its definition. A grant or a secret needs approval, and so does any change of a protected service without an admin's key.",
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'change it', orApproval: true },
      safeguard: 'undo',
      timeline: 'define the service {name}',
      input: z.strictObject({
        name: serviceName,
        spec: serviceSpec,
        /** Changes the service only if its definition is at this revision. 0 means that the service must be new. */
        ifRevision: z.int().min(0).optional(),
        reason: approvalReason.optional(),
        dryRun: z.boolean().default(false),
        /** Accepts the definition even if no node can run it now. */
        skipPlacement: z.boolean().default(false),
        /** Makes the caller the service's author, even if nothing else changes. */
        adopt: z.boolean().default(false),
      }),
      output: applied,
    },
    'services.restart': {
      summary: 'Restart the replicas of a service, one at a time.',
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'change it', orApproval: true },
      safeguard: 'undo',
      timeline: 'restart {name}',
      input: named,
      output: applied,
    },
    'services.rollback': {
      summary: 'Return a service to its last healthy version.',
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'change it', orApproval: true },
      safeguard: 'undo',
      timeline: 'roll back {name}',
      input: named,
      output: applied,
    },
    'services.scale': {
      summary: 'Change the number of replicas.',
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'change it', orApproval: true },
      safeguard: 'undo',
      timeline: 'scale {name} to {replicas}',
      input: named.extend({
        replicas: z.union([z.int(), z.string().trim().regex(/^\d+$/, { error: 'expected a whole number' })]),
      }),
      output: applied,
    },
    'services.spread': {
      summary: 'Move healthy services, one at a time, until the nodes use similar shares of their memory.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'spread the apps over the nodes',
      input: z.strictObject({
        only: z.strictObject({ name: serviceName, to: nodeReference }).optional().describe('make this move instead'),
        dryRun: z.boolean().default(false),
      }),
      output: spreadMove,
      streams: 'items',
    },
    'services.versions': {
      summary: "A service's versions with the snapshots of their data, oldest first.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ name: serviceName }),
      output: z.array(versionView),
    },
    'services.catalog-updates': {
      summary: 'The apps whose catalogue has a newer version, or cannot be followed.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: named.partial(),
      output: z.array(
        named.extend({
          images: z.record(z.string(), z.string()).describe('by container, those that change'),
          isDelegated: z.boolean().describe('the approval of its unattended updates covers it'),
          failure: z.string().optional(),
        }),
      ),
    },
    'services.delegated': {
      summary: 'The services whose unattended updates are approved.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(z.string()),
    },
    'services.delegate-updates': {
      summary:
        "Let this node deploy newer images under a service's tags, or its catalogue's, without further approvals.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change who may update {name}',
      input: z.strictObject({
        name: serviceName,
        isOff: z.boolean().default(false),
        reason: approvalReason.optional(),
        dryRun: z.boolean().default(false),
      }),
      output: z.object({ request: z.string().nullable(), warnings: z.array(z.string()) }),
    },
    'services.history': {
      summary: 'The changes of a service, oldest first; without a name, those of all services, also stopped ones.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: named.partial(),
      output: z.array(historyEntry),
    },
    'services.node-needs': {
      summary: 'The packages and secrets that a node lacks to run the existing services.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        node: nodeReference,
        appsOnly: z.boolean().default(false),
        replaces: z
          .string()
          .max(64)
          .optional()
          .describe('the identity of a node whose services and secrets also count'),
      }),
      output: nodeNeeds,
    },
    'services.confirm-node': {
      summary: 'Admit and verify a machine, and keep it prepared to run every app.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'confirm a machine',
      input: z
        .strictObject({
          node: nodeReference.optional().describe('a member, or the fingerprint of a waiting machine'),
          invitation: z.string().max(64).optional().describe('the id of the invitation that it will join with'),
        })
        .refine(
          ({ node, invitation }) => (node === undefined) !== (invitation === undefined),
          'name a node or an invitation',
        ),
      output: z.object({ request: z.string() }),
    },
    'services.dismiss': {
      summary: 'Stop reporting the data that a service left on a node. Deletes nothing.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'dismiss the data that {name} left behind',
      input: named.extend({ node: nodeReference, dryRun: z.boolean().default(false) }),
      output: z.object({ path: z.string() }),
    },
    'services.set-on-node': {
      summary: 'Keep one node on its version of a global service, or stop the service there. False ends that.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'change how {name} runs on one node',
      input: named.extend({
        node: nodeReference,
        isPinned: z.boolean().optional(),
        isStopped: z.boolean().optional(),
        dryRun: z.boolean().default(false),
      }),
      output: z.object({ node: z.string(), aid: z.string(), pinned: z.string().nullable().describe('its version') }),
    },
    'services.exec': {
      summary: 'Run a command in a container. Its input is `input`, or the request body.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'run a command in {name}',
      upload: true,
      input: z.strictObject({
        ...inContainer,
        node: replicaNode,
        command: execCommand,
        ...execOptions,
        input: z.string().optional(),
      }),
      output: execOutput,
      streams: 'items',
    },
    'services.run-schedule': {
      summary: "Start an app's scheduled command now. `services.list` shows its result under `schedules`.",
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'run the scheduled command {schedule} of {name}',
      input: z.strictObject({
        name: serviceName,
        schedule: scheduleName,
        node: replicaNode,
        dryRun: z.boolean().default(false),
      }),
      output: z.object({ node: z.string(), at: z.number().nullable().describe('when it began; null in a dry run') }),
    },
    'services.restart-container': {
      summary: 'Restart one container of each replica.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'restart a container of {name}',
      input: z.strictObject({
        ...inContainer,
        node: nodeReference.optional().describe('only this replica'),
        more: z.array(containerName).max(64).optional().describe('further containers, restarted in this order'),
        dryRun: z.boolean().default(false),
      }),
      output: z.null(),
    },
    'services.missing-paths': {
      summary: 'Which of these paths a node lacks, as far as its agent can see. Another node tells only an admin.',
      role: 'admin',
      risk: 'read',
      touches: { node: 'node', action: 'look at the paths' },
      input: z.strictObject({ node: nodeReference, paths: hostPaths }),
      output: hostPaths,
    },
    'services.definitions': {
      summary: 'The definitions of all services, as this node knows them.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(z.object({ name: serviceName, spec: serviceSpec })),
    },
    'services.drill': {
      summary: 'Start, check and remove an isolated copy of an app. The body holds its definition and its volumes.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'start a copy of {name} for a drill',
      upload: true,
      input: drillRequest,
      output: drillResult,
    },
    'services.fill-host-path': {
      summary:
        "Unpack the tar archive in the body into an approved host path, unless that holds files. Needs an admin's key.",
      role: 'admin',
      risk: 'write',
      touches: { admin: "fill an app's host paths" },
      safeguard: 'approval',
      timeline: 'fill a host path of {name}',
      upload: true,
      input: z.strictObject({ ...hostPathOf, node: nodeReference }),
      output: z.object({ isFilled: z.boolean() }),
    },
    'services.images': imagesInUseMethod,
    'services.dependants': dependantsMethod,
    'services.revert-node': revertNodeMethod,
    'services.list': {
      summary: 'All services, or one, with the state of each replica. Needs no quorum.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ name: serviceName.optional(), skipRemote }),
      output: z.array(serviceView),
    },
    'services.stop': {
      summary: 'Stop all replicas and remove the service. Returns the nodes that have not confirmed it.',
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'change it', orApproval: true },
      safeguard: 'undo',
      timeline: 'stop {name}',
      input: z.strictObject({ name: serviceName }),
      output: z.object({ unconfirmed: z.array(z.string()) }),
    },
    'services.request-stop': {
      summary: 'Request the approval to stop a protected service.',
      role: 'admin',
      risk: 'high',
      touches: { app: 'name', action: 'change it', orApproval: true },
      safeguard: 'approval',
      timeline: 'stop {name}',
      input: named.extend({ dryRun: z.boolean().default(false) }),
      output: z.object({
        needsApproval: z.boolean(),
        request: z.string().nullable(),
        nodes: z.array(z.string()).describe('identities of those that run it'),
      }),
    },
    'services.await-stop': {
      summary: 'Wait until these nodes no longer run a stopped service. Returns those that have not confirmed it.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: named.extend({ nodes: z.array(z.string().max(100)).max(LIMITS.replicasMax) }),
      output: z.object({ unconfirmed: z.array(z.string()) }),
    },
    'services.logs': {
      summary: 'The output of the replicas of a service.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        ...logQuery,
        lines: z
          .union([z.int().min(1), z.literal('all')])
          .default(100)
          .describe('the last ones, on each node'),
        node: nodeReference.optional(),
        follow: z.boolean().default(false),
      }),
      output: nodeLogLine,
      streams: 'items',
    },
  },
  rpc: {
    'services.job': {
      summary: "A deployment, as this node's records of operations show it.",
      access: 'read',
      touches: 'unprotected',
      input: z.object(deploymentQuery),
      output: deploymentView.nullable(),
    },
    'services.witness-update': {
      summary: 'Look up the tags of an unattended update, and record that they stand for these images.',
      timeline: 'confirm the new images of {name}',
      access: 'work',
      touches: 'unprotected',
      input: z.object({
        name: serviceName,
        pins: z.record(containerName, imagePin),
        withCatalog: z.boolean().optional(),
      }),
      output: z.null(),
    },
    'services.report': {
      summary: 'The replicas on this node, and whether it accepts more.',
      access: 'read',
      touches: 'unprotected',
      input: z.looseObject({ only: serviceName.optional().describe('a hint that the other replicas may be left out') }),
      output: nodeReport,
    },
    'services.progress': {
      summary: "Tell the leader that a replica's state has changed.",
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: nothing.loose(),
      output: z.null(),
    },
    'services.app-keys': {
      summary: "The keys with which a remote device decrypts its own apps' records.",
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: appKeysRequest,
      output: appKeysResponse,
    },
    'services.lend-keys': {
      summary: "The keys of an app's values and files, for a node that plans a change of the app or shows it.",
      access: 'work',
      touches: 'computed',
      reveals: { what: 'the values and files of {name}' },
      risk: 'read',
      input: z.object({ name: serviceName }),
      output: z.array(z.object({ name: z.string(), value: z.string() })),
    },
    'services.catalog-offer': {
      summary: "What an app's catalogue would change, for a node without the app's key. Null if it follows none.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ name: serviceName }),
      output: z.object({ images: z.record(z.string(), z.string()), changesSettings: z.boolean() }).nullable(),
    },
    'services.version-of': {
      summary: 'The version of a definition with encrypted values, for a node that plans a change without the key.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ name: serviceName, spec: serviceSpec }),
      output: z.string(),
    },
    'services.folders': {
      summary: 'The service folders on this node that hold data.',
      access: 'read',
      touches: 'unprotected',
      input: nothing.loose(),
      output: z.array(dataFolder),
    },
    'services.missing-here': {
      summary: 'Which of these paths this node lacks.',
      access: 'work',
      touches: { ownNode: 'look at the paths' },
      forManagers: true,
      risk: 'read',
      input: z.object({ paths: hostPaths }),
      output: hostPaths,
    },
    'services.run-schedule-here': {
      summary: 'Start a scheduled command on this node. Returns when it began, or null in a dry run.',
      timeline: 'run the scheduled command {schedule} of {name}',
      access: 'work',
      touches: 'computed',
      forManagers: true,
      input: z.object({ name: serviceName, schedule: scheduleName, dryRun: z.boolean().default(false) }),
      output: z.number().nullable(),
    },
    'services.restart-here': {
      summary: 'Restart a container on this node.',
      access: 'work',
      touches: 'computed',
      forManagers: true,
      input: z.object(inContainer),
      output: z.null(),
    },
  },
  streams: {
    'services.known-reports': {
      summary: 'The last report of each remote device that responds to this node. It asks none of them.',
      access: 'read',
      risk: 'read',
      touches: 'unprotected',
      input: nothing.loose(),
      output: z.object({ node: z.string(), report: nodeReport }),
    },
    'services.private-source': {
      summary: "Decrypt the private part of an app's source for an admin.",
      access: 'work',
      touches: 'computed',
      reveals: { what: 'the private files of {name}' },
      risk: 'read',
      input: z.object({ name: serviceName, digest: digestSchema }),
      output: 'bytes',
    },
    'services.compare-files': {
      summary:
        "Compare the hashes of the owner's files with a volume on this node. With `adopt`, they become its first manifest.",
      access: 'work',
      touches: 'computed',
      input: z.object({ name: serviceName, volume: z.string().max(64), adopt: z.boolean() }),
      upload: folderListing,
      output: fileComparison,
    },
    'services.exec-here': {
      summary: 'Run a command in a container on this node.',
      activity: 'tasks',
      timeline: 'run a command in a container of {name}',
      access: 'work',
      touches: 'computed',
      input: z.object({ ...inContainer, command: execCommand, ...execOptions }),
      upload: 'bytes',
      output: execOutput,
    },
    'services.connect': {
      summary: "Carry the traffic of the caller's container to one on a shared network, or to a published port.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({
        client: serviceName,
        name: serviceName,
        container: containerName.optional().describe('absent: `port` is one that the service publishes on the node'),
        port: z.int().min(1).max(65_535),
        protocol: z.enum(['tcp', 'udp']).optional().describe('default: tcp'),
      }),
      upload: 'bytes',
      output: tunnelMessage,
    },
    'services.drill-here': {
      summary: 'Start, check and remove an isolated copy of an app on this node.',
      access: 'work',
      touches: 'computed',
      input: z.object(drillRequest.shape),
      upload: 'bytes',
      output: drillResult,
    },
    'services.fill-here': {
      summary: 'Fill an empty host path on this node. Yields whether it was empty.',
      access: 'work',
      touches: { admin: "fill an app's host paths" },
      input: z.object(hostPathOf),
      upload: 'bytes',
      output: z.boolean(),
    },
    'services.tail': {
      summary: "The first or last lines of a service's log on this node, or those after a cursor.",
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({
        ...logQuery,
        lines: z.int().min(1).max(LIMITS.logLinesMax).default(100),
        after: z.string().max(300).optional(),
        isFromStart: z.boolean().optional().describe('the first lines instead of the last'),
        withValues: z.boolean().optional().describe("the reader's role allows the app's values in the log"),
        takesBatches: z.boolean().optional().describe('a message may then have several lines'),
      }),
      output: z.union([cursorLine.array(), cursorLine]),
    },
  },
  errors,
  events: {
    SERVICE_FILLS_DISK: 'a service was stopped, because it was filling a disk or exceeded the limit of a volume',
    DISK_FILLING: 'a disk that apps write to will be full within two weeks',
    SERVICE_PLACED: 'the scheduler changed where a service runs, or which version a replica runs',
    SERVICE_CHANGED: 'a service was created, updated, scaled, stopped or restored',
    SERVICE_STALLED:
      'an update failed and the last healthy version runs instead, or the author or approval of a service is no longer valid',
    SERVICE_UPDATE_FAILED:
      'an update failed after it may have exchanged data with the outside, so the app is stopped until the owner chooses its data',
    SCHEDULED_COMMAND_FAILED: "the last run of an app's scheduled command has failed, or was left out",
    SCHEDULED_COMMAND_MISSED: "an app's scheduled command is due, and cannot start",
    SERVICE_DATA_LEFT: 'a service no longer runs on a node that has data in its folder',
    SERVICE_PEER_UNREACHABLE: 'an app cannot connect to an app on another node',
    SERVICE_DATA_LOCAL: "an app keeps an image's volume or a writable file only on its node",
    SERVICE_FILES_KEPT: "an app lacks some of the owner's files or edits in a writable folder",
    SERVICE_SOURCE_READ: 'the private files of an app were exported',
    SERVICE_ADDRESS_CHANGED:
      'an app is away from its home node, whose address its clients use or which has its live folders',
    SERVICE_MOVING_IN: 'an app waits for its data from Docker',
    SERVICES_UNEVEN: 'the apps use far more of the memory of one node than of another, as after a failover',
    SERVICE_DEVICE_AMBIGUOUS: 'a device name of a service fits several devices of its node',
    SERVICE_UNADOPTED: 'a service with a grant or a secret has no recorded author, or its author is a revoked device',
    SERVICE_PASSWORD_READABLE: 'a definition seems to hold a password, and every remote device can read it',
    SERVICE_ULIMITS_UNAPPROVED: 'a service has raised ulimits that nobody has approved',
    NODE_PREPARED: 'this node has shared secrets with a node that the owner confirmed',
    NODE_UNPREPARED: 'a node lacks the packages, the private values or the certificate of an app that it may run',
    OUT_OF_MEMORY: 'a container or another process was killed for lack of memory',
    SERVICE_FAILING:
      'a replica on this node cannot start, has exited, fails its health check, or fails again and again',
    SERVICE_EXITED: "all containers of an app, or one in the host's network, have exited with 0",
    SERVICE_DEGRADED: 'a service has fewer replicas on reachable nodes than it should',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    services: typeof contract;
  }
  interface Provided {
    services: {
      /** Returns the files that a definition of the app names by `digest`. Throws unless this node has the app's key. */
      filesOf(name: string, digest: string): ReturnType<Provided['images']['files']>;
      isOpenToManagers(name: string): boolean;
      /** Returns the right that the principal needs to read an app's volumes, beyond that to a protected app. */
      volumeTouches(name: string, by: Principal): Promise<readonly Touch[]>;
      provideCatalogUpdates(updates: CatalogUpdates): void;
      /** The standing approvals of unattended updates (`deployment/move-delegation.ts`). */
      readonly delegations: {
        /** The identity of the node that may update the app; undefined if none may. */
        delegateOf(name: string): string | undefined;
        moveHere(name: string, signal: AbortSignal): Promise<void>;
        isMove: StandingRule;
      };
      /** Returns the revision of a service's definition, or 0, and the id of its last deployment. Needs a quorum. */
      lastChangeOf(name: string): Promise<{ readonly revision: number; readonly deployment: string | undefined }>;
      readonly preparations: {
        hasPlan(handle: string): boolean;
        commit(context: StepContext<DeploymentOrder>): Promise<boolean>;
      };
      /** Carries out one move that `app spread` has planned. */
      move(move: PlannedMove, caller: Pick<ApiContext, 'principal' | 'signal'>): Promise<void>;
    };
  }
}
