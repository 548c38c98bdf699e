/** The operations of services: a deployment, and the spreading of apps. */
import * as z from 'zod';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import { appLock, type Call, type OperationKind, type RequestedWrites } from '#agent/platform/contract/operation.ts';
import { digestOf, type Salted, salted } from '#agent/platform/operations/signature.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { HOUR } from '#core/time/time.ts';
import type { DeploymentPlan, DeployRequest } from './deployment.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { serviceName } from './spec.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';

export const appChange = z.object({
  name: serviceName,
  /** The revision of the definition that the change replaces; 0 for a new app. */
  revision: z.int(),
  /** The version of the new definition. It covers the grant and the names of the secrets. */
  version: z.string().max(64),
  replicas: z.int(),
  /** The secrets that the new definition uses. */
  secrets: z.array(z.string().max(200)),
});
export type AppChange = z.output<typeof appChange>;

export const appChangeOf = ({ name, revision, version, spec }: DeploymentPlan): AppChange => ({
  name,
  revision,
  version,
  replicas: spec.replicas,
  secrets: Object.values(spec.secrets),
});

/** The methods that a change of an app calls to plan and deploy it, on this node and on others. */
const PLANNING_METHODS = [
  'services.plan',
  'services.deploy',
  'services.private-source',
  'services.compare-files',
  'services.lend-keys',
];

export const plansOrDeploys = (name: string, { method, input }: Call): boolean =>
  method === 'services.missing-here' || (PLANNING_METHODS.includes(method) && input['name'] === name);

/** The input of a deployment's operation. It holds no part of the definition, because viewers can read it. */
export interface DeploymentOrder extends Pick<AppChange, 'name' | 'revision' | 'version'> {
  /** The node that has planned the change. */
  readonly node: string;
  /** Names the plan in that node's memory. A signed deployment has none. */
  readonly handle?: string;
  /** True if the step of another operation has started it. */
  readonly isChild?: boolean;
  /** True if its caller waits only for the commit. */
  readonly endsAtCommit?: boolean | undefined;
}

/** Begins the id of a deployment that has left the definition as it is, and so had no operation. */
export const UNCHANGED = 'same-';
/** Begins that id if the service was stopped already. */
export const STILL_STOPPED: string = `${UNCHANGED}stopped-`;

/** The id names the version, because the record of an operation that has ended no longer does. */
export const deploymentIdOf = (
  operation: string,
  { node, version }: Pick<DeploymentOrder, 'node' | 'version'>,
): string => `${operation}@${node}@${version.slice(0, 12)}`;

export function partsOfId(id: string): { operation: string; node: string; version: string } {
  const [operation = '', node = '', version = ''] = id.split('@');
  return { operation, node, version };
}

/**
 * Whether an operation stores this request, encrypted, so that it can continue after a restart. Without a download, the
 * commit follows within moments, and storing the request would only wear the disk.
 */
export const mustOutlastRestart = (request: DeployRequest, { downloads = [] }: DeploymentPlan): boolean =>
  downloads.length > 0 && Buffer.byteLength(JSON.stringify(request)) <= LIMITS.storedRequestBytesMax;

const ACTIVITIES: Readonly<Record<string, string>> = {
  update: 'updating',
  rollback: 'rolling back',
  place: 'moving',
  rename: 'renaming an app to',
  restart: 'restarting',
  stop: 'stopping',
  start: 'starting',
};

const labels = appChange.pick({ name: true, revision: true, version: true }).extend({ node: z.string() });
type Labels = z.output<typeof labels>;

const labelsOf = ({ name, revision, version, node }: Labels): Labels => ({ name, revision, version, node });

const unsignedOrder = labels.extend({
  handle: z.string(),
  isChild: z.boolean(),
  endsAtCommit: z.boolean().optional(),
  action: z.string(),
});

/**
 * The operation that a method starts for a deployment, with its caller's rights. It holds no lock, so that a rollback never
 * waits: of two deployments of one revision, the one that commits first wins. Its result is the id of the deployment.
 */
export const unsignedDeployment: OperationKind<z.output<typeof unsignedOrder>> = {
  name: 'services.deploy',
  input: unsignedOrder,
  needsAdmin: false,
  isLocal: true,
  reportsItself: true,
  endsOnFailure: true,
  patienceMs: HOUR,
  settleMs: SETTLE_MS,
  title: ({ name, action }) => `${ACTIVITIES[action] ?? 'deploying'} ${name}`,
  labels: labelsOf,
  locks: () => [],
  permits: () => false,
};

export const isDeployment = ({ kind }: OperationView): boolean =>
  kind === unsignedDeployment.name || kind === signedDeployment.name;

/**
 * Returns what an operation deploys, or undefined if it is no deployment. One that an older agent started has no labels,
 * and no input after its end.
 */
export const orderOf = (operation: OperationView): Labels | undefined =>
  isDeployment(operation) ? labels.safeParse(operation.labels ?? operation.input).data : undefined;

const changeOrder = appChange.extend({
  node: z.string(),
  privateDigest: z.string().length(64),
});
export type ChangeOrder = z.output<typeof changeOrder>;

export function changeOrderOf(
  plan: DeploymentPlan,
  request: DeployRequest,
  node: string,
): { input: ChangeOrder; privateData: Salted<DeployRequest> } {
  const privateData = salted(request);
  return { input: { ...appChangeOf(plan), node, privateDigest: digestOf(privateData) }, privateData };
}

export const makesAppChange = (change: AppChange, { writes }: RequestedWrites): boolean =>
  writes.every((write) => isPartOf(change, write));

/**
 * A deployment that an admin signs before its images are downloaded, so that its approval needs no client afterwards.
 * Its private data is the `DeployRequest`, which may hold passwords. Its result is the id of the deployment.
 */
export const signedDeployment: OperationKind<ChangeOrder> = {
  name: 'services.change',
  input: changeOrder,
  needsAdmin: true,
  patienceMs: HOUR,
  settleMs: SETTLE_MS,
  title: ({ name }) => `deploying ${name}`,
  labels: labelsOf,
  locks: ({ name }) => [appLock(name)],
  permits: ({ name }, call) => plansOrDeploys(name, call),
  approves: makesAppChange,
  runsOn: ({ node }) => node,
  privateDigest: ({ privateDigest }) => privateDigest,
};

function isPartOf({ name, version, replicas, secrets }: AppChange, write: RequestedWrites['writes'][number]): boolean {
  if (write.kind === 'rule') return false;
  const key = write.kind === 'delete-prefix' ? write.prefix : write.key;
  const secret = /^secrets\/(?:approved\/([^/]+)|nodes\/[^/]+\/([^/]+)\/)$/.exec(key)?.slice(1).join('');
  if (secret !== undefined) return appOfSecret(secret) === name && secrets.includes(secret) === (write.kind === 'put');
  // Any member that may start work can write these without an approval.
  if (key.startsWith('services/trusted/')) return write.kind !== 'delete-prefix';
  const [, scope, app, approved] = /^services\/approved\/(_scopes\/)?([^/_][^/]*)\/([^/]+)$/.exec(key) ?? [];
  if (app !== name) return false;
  if (write.kind !== 'put') return write.kind === 'delete';
  const isWithinScope = scope === undefined || (write.value as { replicas?: unknown } | null)?.replicas === replicas;
  return approved === version && isWithinScope;
}

const move = z.object({
  name: serviceName,
  from: z.string(),
  to: z.string(),
  fromId: z.string(),
  toId: z.string(),
  needsCopy: z.boolean(),
});
export type PlannedMove = z.output<typeof move>;

/**
 * The operation that spreads apps over the nodes. Each of its `data` events is a `SpreadMove`. Its result records for
 * each app whether it has moved.
 */
export const spreading: OperationKind<{ moves: PlannedMove[] }> = {
  name: 'services.spread',
  input: z.object({ moves: z.array(move) }),
  needsAdmin: false,
  patienceMs: 30 * 60_000,
  settleMs: SETTLE_MS,
  title: () => 'spreading the apps',
  locks: ({ moves }) => moves.map(({ name }) => appLock(name)),
  permits: ({ moves }, { method, input }) =>
    moves.some(
      ({ name, toId }) =>
        input['to'] === toId &&
        (method === 'volumes.move'
          ? input['volume'] === name && input['acceptLoss'] !== true
          : method === 'volumes.hand-over' && input['service'] === name),
    ),
};

/** Builds the input of `spreading` from the moves that a dry run of `services.spread` returned. */
export const spreadingOf = (planned: readonly object[]): { moves: PlannedMove[] } => ({
  moves: z.array(move).parse(planned),
});
