/** The input, plan and progress of a deployment (docs/internals/deployments.md). */
import { errorRemedies, terminalPassages } from '#agent/platform/health/remedy-schema.ts';
import * as z from 'zod';
import type { Immutable } from '#agent/platform/contract/contract.ts';
import { approvalReason } from '#agent/platform/contract/inputs.ts';
import { containerName, digestSchema, imagePin, imageReference } from '#agent/platform/workloads/container-spec.ts';
import { appSource } from './source.ts';
import { serviceName, serviceSpec, text } from './spec.ts';

export const versionPrefix = z.string().regex(/^[\da-f]{4,32}$/, { error: 'expected a version such as 1c91ab0' });

const dockerVolume = z.strictObject({ container: containerName, target: text.min(1), path: text.min(1) });
export type DockerVolume = Readonly<z.infer<typeof dockerVolume>>;

const someContainers = z.array(containerName).max(64).optional().describe('only these; default: all');

const moveIn = z.strictObject({
  node: z.string().optional().describe('the identity of the node on which Docker runs it'),
  images: z.record(text, digestSchema).optional().describe('by name, the copies of the images that Docker runs'),
  isPreparation: z
    .boolean()
    .optional()
    .describe('store it stopped, with every approval; the caller may then fill its volumes and deploy it again'),
});
export type MoveIn = Readonly<z.infer<typeof moveIn>>;

export const deployTarget = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('compose'),
    source: appSource,
    pull: z.boolean().optional().describe('ask the registries for newer images'),
    unbuilt: z.array(text).optional().describe('only for a plan: the images that would be built first'),
    images: z.record(text, imageReference).optional().describe("by container: an image that replaces the source's"),
    starts: z.array(text).optional().describe('only these stopped containers start, with those that they need'),
    fromDocker: z.array(dockerVolume).optional().describe("Docker's volumes, which become the plan's `imports`"),
    moveIn: moveIn.optional().describe('set if Docker runs the app now'),
  }),
  z
    .strictObject({
      kind: z.literal('edit'),
      files: z.record(text.min(1), z.string().nullable()).optional(),
      variables: z.record(z.string().regex(/^[\w.-]+$/), text.nullable()).optional(),
    })
    .describe('the stored source with these changes; null removes an entry'),
  z.strictObject({
    kind: z.literal('spec'),
    spec: serviceSpec,
    source: appSource.optional().describe('stored with it'),
    uploads: z
      .strictObject({ key: z.base64url().max(64), digests: z.array(digestSchema) })
      .optional()
      .describe("for a restore: its files from `images.put-files`, encrypted with this key. They get the app's key"),
    isFromFile: z.boolean().optional().describe('keep the settings that commands have made'),
  }),
  z.strictObject({
    kind: z.literal('update'),
    pins: z
      .record(containerName, imagePin)
      .optional()
      .describe('only these containers; default: what all tags mean now'),
    containers: someContainers,
    withCatalog: z.boolean().optional().describe("take the catalogue's version; default: unless there are `pins`"),
  }),
  z.strictObject({
    kind: z.literal('rollback'),
    version: versionPrefix.optional().describe('default: the last healthy one'),
    withData: z.boolean().optional().describe('the volumes return to the snapshot from when that version last ran'),
  }),
  z.strictObject({ kind: z.literal('place'), node: text.min(1) }).describe('run only on this node'),
  z
    .strictObject({ kind: z.literal('rename'), from: serviceName })
    .describe('the app `from` gets this name, with its data, history and settings'),
  z.strictObject({ kind: z.literal('restart') }),
  z.strictObject({ kind: z.enum(['stop', 'start']), containers: someContainers }),
]);
export type Target = Immutable<z.infer<typeof deployTarget>>;

export const deployRequest = z.strictObject({
  name: serviceName,
  target: deployTarget.optional().describe('required; above 1 MiB, send it as JSON in the request body'),
  ifRevision: z.int().min(0).optional().describe("the plan's `revision`; refuses if the service has changed since"),
  reason: approvalReason.optional(),
  skipPlacement: z.boolean().optional().describe('accept it even if no node can run it now'),
  canary: serviceSpec.shape.canary.describe("replaces the definition's"),
  adopt: z.boolean().optional().describe('become its author, even if nothing else changes'),
});
export type DeployRequest = Readonly<Omit<z.infer<typeof deployRequest>, 'target'>> & { readonly target: Target };

const fieldDiff = z.object({
  container: z.string().optional(),
  field: z.string().describe('of the definition, or of that container'),
  key: z.string().optional().describe("a variable's name or a mount's target"),
  before: z.string().nullable().describe('as shown to a person; null if absent'),
  after: z.string().nullable(),
  briefBefore: z.string().optional().describe('`before` without its digests, if it has any'),
  briefAfter: z.string().optional(),
});
export type FieldDiff = z.infer<typeof fieldDiff>;

const effect = z.object({
  kind: z.enum([
    'address',
    'author',
    'data-stays',
    'file-deleted',
    'file-kept',
    'file-conflict',
    'file-sent',
    'grant',
    'host-path',
    'fallback',
    'kept-setting',
    'no-fallback',
    'no-snapshots',
    'volume-window',
    'other-origin',
    'outside-file',
    'shell-variable',
    'port',
    'private-port',
    'private-values',
    'pushed-image',
    'restart',
    'restore',
    'retry',
    'source',
    'volume-empty',
    'volume-filled',
    'volume-path',
    'volume-unused',
    'writes-set-aside',
  ]),
  level: z
    .enum(['change', 'notice', 'confirm'])
    .describe('a `change` is also in `lines`; ask the user before deploying with `confirm`'),
  subject: z.string(),
  text: z.string(),
  statement: z.string().optional().describe('for a `text` that names a command: what it says, without that command'),
});
export type Effect = z.infer<typeof effect>;

export const deploymentPlan = z.object({
  name: serviceName,
  change: z.enum(['created', 'updated', 'unchanged']).describe('of the definition'),
  revision: z.int().describe('of the present definition, or 0'),
  version: z.string(),
  spec: serviceSpec,
  fields: z.array(fieldDiff),
  effects: z.array(effect),
  lines: z.array(z.string()).describe('the changes as text; empty if there are none'),
  imports: z
    .array(z.object({ volume: z.string(), path: z.string(), on: z.string().optional() }))
    .describe('folders that fill new volumes; `volumes.import` keeps their owners, and a partial one needs it'),
  downloads: z.array(z.string()).optional().describe('the images that the mesh must fetch first'),
  needsApproval: z.boolean(),
});
export type DeploymentPlan = Immutable<z.infer<typeof deploymentPlan>>;

export const deploymentView = z.object({
  id: z.string(),
  name: serviceName,
  version: z.string(),
  startedAt: z.number(),
  revision: z.int().optional().describe('of the definition that it would replace; only before the commit'),
  phase: z
    .enum(['preparing', 'approval', 'rolling-out', 'undoing', 'done', 'failed', 'undone'])
    .describe('the service is unchanged during the first two; the last three end the deployment'),
  progress: z.array(z.string()).describe('what is happening now'),
  request: z.string().nullable().describe('the approval that it waits for'),
  unplaced: z.string().optional().describe('why it waits for a node'),
  isPostponed: z.boolean().optional().describe('all that remains waits for holds or weekly windows'),
  tag: z.string().optional().describe('of this state, for `after`'),
  failedOn: z.string().optional().describe('the node whose log may show the cause'),
  error: z
    .object({
      code: z.string(),
      message: z.string(),
      effect: z.string(),
      changedNothing: z.boolean(),
      next: z.string(),
      remedies: errorRemedies,
      inTerminal: terminalPassages,
      retry: z.string(),
      exit: z.int(),
    })
    .nullable(),
});
export type DeploymentView = z.infer<typeof deploymentView>;

export const isUncommitted = ({ phase }: DeploymentView): boolean => phase === 'preparing' || phase === 'approval';

export const hasEnded = ({ phase }: DeploymentView): boolean => ['done', 'failed', 'undone'].includes(phase);
