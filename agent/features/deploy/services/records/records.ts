/** The keys of services in the replicated store (docs/internals/services.md). Older agents ignore, and drop, the optional fields. */
import * as z from 'zod';
import { packSpec, storedSpec } from '../public/stored-spec.ts';
import { authorSchema } from '#agent/platform/authority/author.ts';
import { undoPoint } from '#agent/platform/definitions/undo-points.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { digestSchema, containerValue } from '#agent/platform/workloads/container-spec.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { didYouMean } from '#core/terminal/suggest.ts';
import type { Entry, Write } from '#mesh/store/types.ts';
import { changeAction, dataFolder, type DataFolder } from '../public/schemas.ts';
import { serviceName, type ServiceSpec } from '../public/spec.ts';
import { errors } from '../public/errors.ts';
import { hasImageVolume } from '../public/implied-volumes.ts';
import { type Change, rollbackVersion } from './history.ts';
import { versionOf, isGlobal, isSameButForRestart } from '../public/versions.ts';
import { type RolloutStatus, rolloutStatus } from './rollout-status.ts';
import { type Home, home } from '../placement/home.ts';
import { overrides } from './overrides.ts';
import { describeSnapshot } from '#agent/features/deploy/volumes/public/describe-snapshot.ts';
import type { DataKey, DataKeys } from '#agent/features/security/secrets/contract.ts';
import { isKeyOf, openSpec, sealSpec } from '../public/sealed-spec.ts';
import { bundlesOf } from '../public/containers.ts';
import { mapRecord } from '../public/values.ts';

export const KEYS = {
  diskStops: 'trusted/disk-stops/',
  scheduleRuns: 'trusted/schedule-runs/',
  finishedJobs: 'trusted/finished-jobs/',
  definitions: 'trusted/definitions/',
  placements: 'trusted/placements/',
  histories: 'trusted/histories/',
  deployments: 'trusted/deployments/',
  sealings: 'trusted/sealings/',
} as const;

/**
 * The prefix of the reason for undoing an update whose version was not at fault. No other field records
 * that.
 */
export const INTERRUPTED_UPDATE = 'the update was interrupted';

const names = z.array(z.string()).readonly();

export const definition = z.object({
  spec: storedSpec,
  previous: storedSpec.nullable(),
  author: authorSchema.optional(),
  /** A number that changes with each request to roll `spec` out, so that a failed version can be tried again. */
  attempt: z.int().optional(),
  /**
   * The snapshot that the volumes return to before `spec` starts. For a global service, the version whose snapshot each
   * node restores.
   */
  restore: z.string().optional(),
  /**
   * Set while the app waits, stopped, for its data from Docker. Until the next change, the principal with this name on
   * this node may fill its volumes, and start `replicas` of it or remove it.
   */
  movingIn: z.object({ by: z.string(), node: z.string(), replicas: z.int() }).optional(),
});
export type Definition = z.infer<typeof definition>;

export const describeRestore = (spec: ServiceSpec, restore: string): string =>
  isGlobal(spec)
    ? `each node's snapshot of an earlier version (${restore.slice(0, 7)})`
    : `${describeSnapshot(restore)} (${restore})`;

/**
 * One replica in a placement. Only a global service has `earlier`, `isMonitored`, `isPartlyTried` and `undone`, since
 * each of its nodes has its own data.
 */
const placedReplica = z.object({
  node: z.string(),
  version: z.string(),
  tried: names.optional(),
  /** The version that returns on this node if `version` fails before its probation ends. */
  earlier: z.string().optional(),
  /** True if the replica was updated, and has not been healthy for long enough yet. */
  isMonitored: z.boolean().optional(),
  /**
   * True if the replica has the new version, but a missing hardware device has kept it from trying a container that the
   * update changes.
   */
  isPartlyTried: z.boolean().optional(),
  /** The last update that failed on this node. It is not repeated within the same `attempt` of the definition. */
  undone: z
    .object({ version: z.string(), reason: z.string(), withData: z.boolean(), attempt: z.int().optional() })
    .optional(),
});
export type PlacedReplica = z.infer<typeof placedReplica>;

export const hasFailedOn = ({ undone }: PlacedReplica, version: string, attempt = 0): boolean =>
  undone?.version === version && undone.attempt === attempt;

export const placement = z.object({
  replicas: z.array(placedReplica).readonly(),
  /** The nodes on which an update must succeed before it continues. */
  awaited: names.optional(),
  /**
   * For a global service, the version to which the owner has pinned each node. `stoppedOn` lists the nodes where the
   * owner has stopped the service.
   */
  pinned: z.record(z.string(), z.string()).optional(),
  stoppedOn: names.optional(),
  /** The nodes that ran the service when it was scaled to 0. They keep its containers and its log until it runs again. */
  lastNodes: names.optional(),
  /** The definitions of the versions that run, and of the last two healthy versions. */
  versions: z.record(z.string(), storedSpec),
  authors: z.record(z.string(), authorSchema).default({}),
  proven: names.default([]),
  isProvisional: z.boolean().default(false),
  failed: names.default([]),
  /** The last version that failed before clients reached it. */
  rejection: z.object({ version: z.string(), reason: z.string(), isInterrupted: z.boolean().optional() }).optional(),
  /** The last failure that a replica reported for a version in `failed`. */
  failure: z.object({ version: z.string(), reason: z.string() }).optional(),
  attempt: z.int().optional(),
  /** The nodes on which the service crashed after its volumes moved; see placement/arrival.ts. */
  arrival: z.object({ version: z.string(), crashedOn: names }).optional(),
  /** Set only for an app whose clients or live folders depend on its node. */
  home: home.optional(),
  /** The memory that the service's largest replica uses. */
  memoryBytes: z.number().min(0).optional(),
  /** Nodes whose left-behind data the owner has acknowledged. */
  dismissed: names.default([]),
});
export type Placement = z.infer<typeof placement>;

/** Returns the home of a service that runs elsewhere, or did when it was stopped. The scheduler finds out anew why. */
export function awaitedHomeOf({ home: present, replicas, lastNodes = [] }: Placement): Home | undefined {
  if (present === undefined) return undefined;
  const { absence: _outdated, ...awaited } = present;
  return [...lastNodes, ...replicas.map(({ node }) => node)].includes(present.node) ? undefined : awaited;
}

export const UNPLACED: Placement = {
  replicas: [],
  versions: {},
  authors: {},
  proven: [],
  isProvisional: false,
  failed: [],
  dismissed: [],
};

export function putDefinition(name: string, value: Definition, key: DataKey | undefined): Write<unknown> {
  const packed = { ...value, spec: packSealed(value.spec, key), previous: packSealed(value.previous, key) };
  return { kind: 'put', key: KEYS.definitions + name, value: packed };
}

export function putHistory(name: string, changes: readonly Change[], key: DataKey | undefined): Write<unknown> {
  const value = changes.map((each) => ({ ...each, spec: packSealed(each.spec, key) }));
  return { kind: 'put', key: KEYS.histories + name, value };
}

const packSealed = (spec: ServiceSpec | null, key: DataKey | undefined): unknown =>
  packSpec(spec && sealSpec(spec, key));

export function putPlacement(name: string, value: Placement, key: DataKey | undefined): Write<unknown> {
  const packed = Object.entries(value.versions).map(([version, spec]) => [version, packSealed(spec, key)] as const);
  return { kind: 'put', key: KEYS.placements + name, value: { ...value, versions: Object.fromEntries(packed) } };
}

const change = z.object({
  at: z.number(),
  node: z.string(),
  action: changeAction,
  spec: storedSpec.nullable(),
  author: authorSchema.optional(),
  supplier: z.string().optional(),
  ended: z.object({ proven: names, failed: names, volumes: z.string().optional() }).optional(),
});

const sourceReference = z.object({
  digest: digestSchema,
  /** A hash that is equal for equal sources. `digest` is not, because part of a source is encrypted. */
  fingerprint: z.string(),
});
export type SourceReference = z.infer<typeof sourceReference>;

const lastDeployment = z.object({
  id: z.string(),
  kind: z.string(),
  at: z.number(),
  version: z.string(),
  /** True if a schedule started the deployment, so that it waits for each node's weekly window. */
  isUnattended: z.boolean().optional(),
  /** Set if the deployment was undone: the version that replaced it, and why. */
  undo: z.object({ version: z.string(), reason: z.string() }).optional(),
  /** True once the service has been healthy after the deployment, or after its undo. */
  isComplete: z.boolean(),
  /** Only the leader writes this. Read it with `statusOf`. A status that only a later release knows is ignored. */
  status: rolloutStatus.optional().catch(undefined),
});
export type LastDeployment = z.infer<typeof lastDeployment>;

/** Returns the recorded status. A deployment has none until its first phase ends, or if an older agent recorded it. */
export function statusOf({ status, undo, isComplete }: LastDeployment): RolloutStatus {
  if (status !== undefined) return status;
  if (undo === undefined) return { phase: isComplete ? 'done' : 'rolling-out' };
  return { phase: isComplete ? 'undone' : 'undoing' };
}

const versionSource = sourceReference.extend({ version: z.string() });

/** A service's last deployment and its stored sources. Like the history, this record outlives the definition. */
export const deployments = z.object({
  last: lastDeployment.optional(),
  /** The source of each recent version, oldest first. */
  sources: z.array(versionSource).readonly(),
  /** The sources that a member replaced without a key, kept for `sentinel undo`. */
  replaced: z
    .array(undoPoint.extend({ source: versionSource }))
    .readonly()
    .optional(),
  overrides: overrides.optional(),
  /** The nodes on which the service ran last, here or under Docker. It starts there again, to keep its address. */
  formerNodes: names.optional(),
  /** The home of a service that was removed while it was away from it. Its next deployment takes this over. */
  formerHome: home.optional(),
  /** The node whose project has single files that get the app's contents back when it is removed. */
  fileNode: z.string().optional(),
  /** The node on which Docker ran the app before it moved in. */
  dockerNode: z.string().optional(),
  /** The node whose project folders show the app's volumes. The app starts there, and that node becomes its home. */
  folderNode: z.string().optional(),
});
export type Deployments = z.infer<typeof deployments>;

/** How an app is encrypted. Like the history, this record outlives the definition. */
const sealing = z.object({
  /** The names of its data keys, the latest first. It gets a further one only if the deploying node can get none. */
  keys: names,
  /** The digest of each encrypted bundle, by the digest under which definitions and sources name its files. */
  files: z.record(z.string(), digestSchema),
});
export type Sealing = z.infer<typeof sealing>;

interface Views {
  readonly definitions: FeatureStore<Definition>;
  readonly placements: FeatureStore<Placement>;
  readonly histories: FeatureStore<readonly Change[]>;
}

/** Returns the records with definitions, which are decrypted where this node has the key. */
function viewsOf(store: FeatureStore, keys: Pick<DataKeys, 'get'>): Views {
  const open = (spec: ServiceSpec, name: string): ServiceSpec => openSpec(name, spec, keys);
  return {
    definitions: store
      .at(KEYS.definitions, definition)
      .readWith((value, name) => ({
        ...value,
        spec: open(value.spec, name),
        previous: value.previous && open(value.previous, name),
      }))
      .cached(),
    placements: store
      .at(KEYS.placements, placement)
      .readWith((value, name) => ({ ...value, versions: mapRecord(value.versions, (spec) => open(spec, name)) }))
      .cached(),
    histories: store
      .at<readonly Change[]>(KEYS.histories, z.array(change).readonly())
      .readWith((changes, name) => changes.map((each) => ({ ...each, spec: each.spec && open(each.spec, name) })))
      .cached(),
  };
}

export const assignment = z.object({
  name: serviceName,
  version: z.string(),
  spec: storedSpec,
  author: authorSchema.optional(),
  /** The variables that a global service gets on this node. */
  variables: z.record(z.string(), containerValue).optional(),
});
export type Assignment = z.infer<typeof assignment>;

export class Records {
  readonly deployments: FeatureStore<Deployments>;
  readonly sealings: FeatureStore<Sealing>;
  /** The service folders with data on each node, under the key `NODE/folders`. */
  readonly folders: FeatureStore<readonly DataFolder[]>;
  readonly #store: FeatureStore;
  readonly #keys: DataKeys | undefined;
  #views: Views;
  /** The keys for which a cached definition has stayed encrypted. */
  readonly #lacking = new Set<string>();

  /** Without `keys`, the values of encrypted definitions are not readable. */
  constructor(store: FeatureStore, keys?: DataKeys) {
    this.#store = store;
    this.#keys = keys;
    this.#views = this.#newViews();
    this.sealings = store.at(KEYS.sealings, sealing).cached();
    this.deployments = store.at(KEYS.deployments, deployments).cached();
    this.folders = store.at('nodes/', z.array(dataFolder).readonly()).cached();
  }

  get definitions(): FeatureStore<Definition> {
    return this.#views.definitions;
  }

  get placements(): FeatureStore<Placement> {
    return this.#views.placements;
  }

  get histories(): FeatureStore<readonly Change[]> {
    return this.#views.histories;
  }

  /** Reads the definitions anew if this node has got a key that it lacked. Returns whether it has. */
  noticeKeys(): boolean {
    if (!this.#lacking.values().some((name) => this.#keys?.get(name) !== undefined)) return false;
    this.#lacking.clear();
    this.#views = this.#newViews();
    return true;
  }

  #newViews(): Views {
    return viewsOf(this.#store, {
      get: (name) => {
        const key = this.#keys?.get(name);
        if (key === undefined) this.#lacking.add(name);
        return key;
      },
    });
  }

  sealingOf(name: string): Sealing {
    const { keys = [], files = {} } = this.sealings.local.get(name)?.value ?? {};
    return { keys: keys.filter((key) => isKeyOf(name, key)), files };
  }

  /** Returns the latest key of an app that this node has. */
  keyOf(name: string): DataKey | undefined {
    return this.sealingOf(name).keys.flatMap((each) => this.#keys?.get(each) ?? [])[0];
  }

  storedDigestOf(name: string, digest: string): string {
    return this.sealingOf(name).files[digest] ?? digest;
  }

  /** Returns the digests under which the files of a definition are stored. */
  storedBundlesOf(name: string, spec: ServiceSpec): readonly string[] {
    return bundlesOf(spec).map((digest) => this.storedDigestOf(name, digest));
  }

  /** The revision of this node's copy of the whole store. */
  get revision(): number {
    return this.placements.local.list('', { limit: 1 }).revision;
  }

  all(): readonly Entry<Definition>[] {
    return this.definitions.local.list('').entries;
  }

  find(name: string): Entry<Definition> {
    const entry = this.definitions.local.get(name);
    if (entry !== undefined) return entry;
    if (this.historyOf(name).length > 0)
      throw new Fault(errors.serviceNotFound, `there is no service '${name}'; it was stopped`, {
        next: inTerminal(`Run \`robonet service restore ${name}\`.`),
      });
    const hint = didYouMean(
      name,
      this.all().map(({ key }) => key),
    );
    throw new Fault(errors.serviceNotFound, `there is no service '${name}'${hint}`);
  }

  /** Returns a service's placement. A version that is being tried again is left out of `failed`. */
  placementOf(name: string): Placement {
    const stored = this.placements.local.get(name)?.value ?? UNPLACED;
    const wanted = this.definitions.local.get(name)?.value;
    if (wanted === undefined || wanted.attempt === stored.attempt) return stored;
    return {
      ...stored,
      attempt: wanted.attempt,
      failed: stored.failed.filter((version) => version !== versionOf(wanted.spec)),
    };
  }

  isGlobal(name: string): boolean {
    return isGlobal(this.definitions.local.get(name)?.value.spec);
  }

  /** Returns the nodes on which the owner has stopped the service. */
  stoppedNodesOf(name: string): readonly string[] {
    const { stoppedOn = [], lastNodes = [] } = this.placementOf(name);
    return [...new Set([...stoppedOn, ...lastNodes])];
  }

  /** Whether a node keeps the containers of a service that does not run there, so that a start resumes them. */
  keepsContainers(name: string, node: string): boolean {
    const spec = this.definitions.local.get(name)?.value.spec;
    if (spec?.containers === undefined) return false;
    // The leader may not have recorded the nodes yet.
    return spec.replicas === 0 || this.stoppedNodesOf(name).includes(node);
  }

  /** The replicas of a global service on which the present attempt at that version has failed. */
  failuresOf(name: string, version: string): readonly PlacedReplica[] {
    const { replicas, attempt } = this.placementOf(name);
    return replicas.filter((replica) => hasFailedOn(replica, version, attempt));
  }

  historyOf(name: string): readonly Change[] {
    return this.histories.local.get(name)?.value ?? [];
  }

  /** Returns the latest known outcome of a version, even from before the service was removed. Null if none is known. */
  outcomeOf(name: string, version: string): 'healthy' | 'failed' | null {
    const known = [...this.historyOf(name).flatMap(({ ended }) => ended ?? []), this.placementOf(name)];
    const latest = known.findLast(({ proven, failed }) => proven.includes(version) || failed.includes(version));
    if (latest === undefined) return null;
    return latest.failed.includes(version) ? 'failed' : 'healthy';
  }

  /** Whether the update to this version was undone although the version was not at fault. */
  wasInterrupted(name: string, version: string): boolean {
    const { rejection } = this.placementOf(name);
    if (rejection?.version !== version) return false;
    return rejection.isInterrupted ?? rejection.reason.startsWith(INTERRUPTED_UPDATE);
  }

  deploymentsOf(name: string): Deployments {
    return this.deployments.local.get(name)?.value ?? { sources: [] };
  }

  /**
   * Returns the source of a version, which may be given as a prefix. The default is the current version, or the last
   * version if the service was removed.
   */
  sourceOf(name: string, version?: string): SourceReference | undefined {
    const spec = this.definitions.local.get(name)?.value.spec ?? this.historyOf(name).at(-2)?.spec;
    const wanted = version ?? (spec && versionOf(spec));
    return wanted == null
      ? undefined
      : this.deploymentsOf(name).sources.find((each) => each.version.startsWith(wanted));
  }

  /** The last deployment, if it failed and `spec` took its place. */
  undoneTo(name: string, spec: ServiceSpec): LastDeployment | undefined {
    const { last } = this.deploymentsOf(name);
    return last?.undo !== undefined && last.undo.version === versionOf(spec) ? last : undefined;
  }

  foldersOn(node: string): readonly DataFolder[] {
    return this.folders.local.list(`${node}/folders`).entries[0]?.value ?? [];
  }

  hasFolder(node: string, name: string): boolean {
    return this.foldersOn(node).some((folder) => folder.name === name);
  }

  /**
   * Returns the node on which an app keeps what its images declare as volumes, if those folders hold data and are not
   * volumes of the mesh yet.
   */
  nodeWithImageFolders(name: string, spec: ServiceSpec): string | undefined {
    const { replicas, lastNodes = [] } = this.placementOf(name);
    const [node] = [...replicas.map((replica) => replica.node), ...lastNodes];
    if (node === undefined || isGlobal(spec) || spec.replicas > 1 || hasImageVolume(spec)) return undefined;
    return this.hasFolder(node, name) && this.deploymentsOf(name).sources.length > 0 ? node : undefined;
  }

  /** Returns the definition that a rollback would restore, or null if there is none. */
  rollbackOf({ key: name, value: { spec, previous } }: Entry<Definition>): ServiceSpec | null {
    // A user who rolls back after a failed update wants the version that the undo has already restored.
    if (this.undoneTo(name, spec) !== undefined) return spec;
    const placed = this.placementOf(name);
    const history = this.historyOf(name);
    const sinceCreation = history.slice(
      Math.max(
        0,
        history.findLastIndex(({ action }) => action === 'created'),
      ),
    );
    const earlier = [
      previous,
      ...sinceCreation.map((each) => each.spec).reverse(),
      ...Object.values(placed.versions),
    ].filter((each) => each !== null);
    const among = (specs: readonly ServiceSpec[]): ServiceSpec | undefined => {
      const known = specs.map(versionOf);
      return specs[known.indexOf(rollbackVersion(versionOf(spec), known, placed) ?? '')];
    };
    // A restart makes a new version. Unless it failed, the owner wants to undo the update before it.
    const differs = (other: ServiceSpec): boolean => !isSameButForRestart(other, spec);
    const found =
      (placed.proven.includes(versionOf(spec)) ? among(earlier.filter(differs)) : undefined) ?? among(earlier);
    if (found !== undefined || previous === null) return found ?? null;
    // An older agent recorded no outcome for the version that it replaced.
    return history.some((each) => each.spec !== null && versionOf(each.spec) === versionOf(previous)) ? null : previous;
  }
}
