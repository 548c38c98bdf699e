/** A feature is the folder agent/features/GROUP/NAME and one line in agent/features.ts (docs/internals/adding-a-feature.md). */
import type { EffectiveSettings } from '#agent/platform/config/load-config.ts';
import type { Advice } from '#core/errors/advice.ts';
import type { Log } from '#core/log/log.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { Activity, ActivityKind } from './contract/activity.ts';
import type { Announcement } from './peers/announcer.ts';
import type { Authority } from './authority/authority.ts';
import type { FeatureConfig, LiveSettings } from './config/live-settings.ts';
import type { Redactor } from './config/redactor.ts';
import type {
  Access,
  ApiCaller,
  ApiContext,
  Contract,
  Contracts,
  Handlers,
  HighRiskCommandContext,
  HighRiskCommandHandlers,
  ParsedInputOf,
  Provided,
  RpcContext,
  StreamHandlers,
} from './contract/contract.ts';
import type { PolicyContext, Touch } from './contract/effects.ts';
import type { Permits } from './permits/permits.ts';
import type { Policy } from './policy/policy.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { StartLoop } from './control/loops.ts';
import type { DataDisk } from './state/data-disk.ts';
import type { Health, HealthRegistry, Problem } from './health/health.ts';
import type { Obligation } from './health/obligation.ts';
import type { InstrumentedIo } from './host/instrumented-io.ts';
import type { Leader } from './store/leader.ts';
import type { Machine } from './machine/machine.ts';
import type { Members } from './peers/members.ts';
import type { HighRiskCommands } from './calls/high-risk-commands.ts';
import type { StateKindOn } from './contract/backup.ts';
import type { Change } from './changes/change.ts';
import type { OperationStepsOn, StepContextOn } from './contract/operation.ts';
import type { Panel } from './contract/panel.ts';
import type { Principal } from './contract/principal.ts';
import type { WriteRule } from './contract/request-text.ts';
import type { Reversal, RevertedKey } from './contract/revert.ts';
import type { RpcClient } from './calls/rpc.ts';
import type { FeatureState, StateRegistry } from './state/state.ts';
import type { StreamClient } from './calls/streams.ts';
import type { LogFeed, Spans } from './health/telemetry.ts';
import type { Clock, MeshClock } from './time/clock.ts';
import type { TopicClient } from './calls/topics.ts';
import type { Vocabulary } from './contract/vocabulary.ts';
import type { Workloads } from './workloads/workloads.ts';

import type * as z from 'zod';
import type { FeatureStore } from './store/store.ts';
import type { JsonOf } from './documents/shared.ts';
import type { overviewItem } from './documents/status.ts';
import type { Holder } from './authority/dependants.ts';
import type { Item } from './inventory/item.ts';
import type { NodeEdit } from './inventory/node-edit.ts';
import type { Outlook } from './inventory/outlook.ts';

/** The help topics in order: each heading, and its word in `robonet help TOPIC`. */
export const HELP_TOPICS = {
  'Inspect the mesh': 'inspect',
  Members: 'members',
  'Run work': 'work',
  'Data and configuration': 'data',
  'Manage machines': 'machines',
  'Approvals and security': 'security',
  'This node': 'local',
} as const;

/** Top-level commands under a help topic, or subcommands of another feature's command. */
export type CommandGroup = { readonly commands: readonly VerbSpec[] } & (
  | { readonly topic: keyof typeof HELP_TOPICS }
  | { readonly parent: string }
);

/** Store keys whose earlier values each node keeps for `sentinel undo`. Write them with `store.as(principal)`. */
export interface UndoableKeys {
  readonly prefix: string;
  /** A plural noun, such as `names`. */
  readonly what: string;
  /** Set if the agent also writes these keys automatically. Such writes are not kept for undo. */
  readonly hasRoutineWrites?: true;
  /**
   * Set if `rules` restores only some fields into the current record, so later routine writes do not prevent a revert.
   */
  readonly isPartial?: true;
  /**
   * Loads a custom revert, for a record that refers to other data or whose key means nothing to a person. `reversalOf`
   * may throw a fault.
   */
  readonly rules?: () => Promise<{
    readonly reversalOf: (platform: Platform, reverted: RevertedKey) => Promise<Reversal> | Reversal;
  }>;
}

/** Loads all features of the agent, for the few commands that need them. */
export type LoadFeatures = () => Promise<readonly Feature[]>;

/** A commands.ts file. */
export interface CommandModule {
  readonly commands: readonly CommandGroup[] | ((features: LoadFeatures) => readonly CommandGroup[]);
}

/** A feature's declaration. Every agent loads it, so everything heavy is behind `import()`. */
export interface Feature {
  readonly name: string;
  /** Features whose contract, methods or interface this one uses. They come earlier in the list. */
  readonly requires: readonly string[];
  /** Its methods, changes and operation kinds whose documented or stored names begin with another feature's name. */
  readonly borrowedNames?: readonly string[];
  /** Must give the export `commands` of the feature's commands.ts, which a command loads without this declaration. */
  readonly commands?: (features: LoadFeatures) => readonly CommandGroup[];
  readonly contract?: () => Promise<{ readonly contract: Contract }>;
  /** The changes that a person can ask for (docs/internals/changes.md). */
  readonly changes?: () => Promise<{ readonly changes: readonly Change[] }>;
  /** Schemas of what its commands print with `--json`, and of API outputs that the contract only types; loaded only by tests and the reference generator. */
  readonly documents?: () => Promise<{
    readonly documents: Readonly<Record<string, z.ZodType>>;
    readonly outputs?: Readonly<Record<string, z.ZodType>>;
  }>;
  /** Phrases for `robonet do`, voice and the web console. */
  readonly vocabulary?: () => Promise<{ readonly vocabulary: Vocabulary }>;
  /** Explains to an approver each write that the feature passes to `store.requestApproval`. */
  readonly requestText?: () => Promise<{
    readonly rules: readonly WriteRule[];
    /** Returns a function that decrypts a value of the feature, given its key within the feature, if this node can. */
    readonly decrypterOf?: (platform: Platform) => Promise<(key: string, value: Uint8Array) => Uint8Array>;
  }>;
  /**
   * How the feature's state is backed up: a loader of its state kinds, a string that says why it has no state, or
   * `omits`, which names state in the replicated store that the owner must set up again. A test requires one of the
   * three.
   */
  readonly backup?: string | { readonly omits: string } | (() => Promise<{ readonly kinds: readonly StateKind[] }>);
  /**
   * Returns the secrets that a node needs to take over this feature's work. `node prepare` shares them with a new node.
   */
  readonly failoverSecrets?: (platform: Platform) => readonly string[];
  /** Lists the feature's apps, with whether each belongs to a node that is or would be a remote device. */
  readonly appsFor?: (platform: Platform, node: NodeView) => Promise<readonly NodeApp[]>;
  /** Whether the node runs an approved backup schedule, for which it exports and restores the data of protected apps. */
  readonly runsBackups?: (platform: Platform, node: string) => Promise<boolean>;
  /** Loads the steps of the feature's long operations (docs/internals/operations.md). */
  readonly operationKinds?: () => Promise<{ readonly operations: readonly OperationSteps[] }>;
  readonly undoable?: readonly UndoableKeys[];
  /** Loads the feature's panels of the web page, when a browser first requests a page. */
  readonly panels?: () => Promise<{ readonly panels: readonly Panel[] }>;
  /** Byte-level calls that version 1 agents also make, with the right each needs. New calls go in the contract's `rpc`. */
  readonly wire?: Readonly<Record<string, Access>>;
  /** The wire calls that a remote device may make. */
  readonly remoteWire?: readonly string[];
  /** The wire calls that are recorded for Sentinel, with their refusals. With `by-handler` the platform records only the refusals. */
  readonly wireActivities?: Readonly<Record<string, ActivityKind | 'by-handler'>>;
  /**
   * When the feature's service starts; by default, on first use. `true` starts it with the agent. A function runs when
   * the agent starts, calls `wake` once there is work, and may return a clean-up function.
   */
  readonly background?: true | ((platform: Platform, wake: () => void) => (() => void) | undefined);
  readonly service?: () => Promise<{ start(platform: Platform): Promise<AnyService> | AnyService }>;
}

export type { Problem };
export type OperationSteps<
  Input = unknown,
  Observed = unknown,
  Step = unknown,
  Checkpoint = unknown,
> = OperationStepsOn<Platform, Input, Observed, Step, Checkpoint>;
export type StepContext<Input = unknown, Checkpoint = unknown> = StepContextOn<Platform, Input, Checkpoint>;
export type StateKind<Value = unknown> = StateKindOn<Platform, Value>;

/** One current metric value, named by Prometheus conventions. */
export interface Sample {
  readonly name: string;
  readonly help: string;
  readonly type: 'gauge' | 'counter';
  readonly value: number;
  readonly labels?: Readonly<Record<string, string>>;
}

/** A mesh-wide figure under the headline of `robonet status`, such as `{ name: 'tasks', value: 3, text: '3 tasks running' }`. */
export type OverviewItem = JsonOf<typeof overviewItem>;

export interface NodeApp {
  readonly name: string;
  /** True if the app is meant for this node, which may therefore have its data, secrets and images. */
  readonly isOwn: boolean;
  readonly secrets: readonly string[];
  /** The digests of the app's images, read-only files and sources. */
  readonly digests: readonly string[];
}

export type WireHandler = (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array;

/** Returns a table of wire handlers that routes all these call names to one function. */
export function wireHandlers<Name extends string>(
  names: readonly Name[],
  handle: (name: Name, body: Uint8Array, from: string) => ReturnType<WireHandler>,
): Record<string, WireHandler> {
  return Object.fromEntries(
    names.map((name): [string, WireHandler] => [name, (body, from) => handle(name, body, from)]),
  );
}

interface ServiceHooks {
  readonly wire?: Readonly<Record<string, WireHandler>>;
  /** Called once the whole agent is up and its API answers. */
  ready?(): Promise<void> | void;
  /** Returns the problems that follow from the current state. It is called every few seconds, so it must be cheap. */
  problems?(): readonly Problem[];
  /**
   * Returns the conditions that must hold, derived from the desired state of the whole mesh. Called as often as
   * `problems`.
   */
  obligations?(): readonly Obligation[];
  /**
   * Lists what this feature has on the nodes of a change, and what the change would do to it. Plans, drains, the check
   * for losses and `status` all read this list (docs/internals/dependencies.md). It must not wait for an offline node.
   */
  inventory?(outlook: Outlook): Promise<readonly Item[]> | readonly Item[];
  /** How to restore a service's data from outside the mesh, if this feature can. A clause, such as "restore … with COMMAND". */
  restoreAdvice?(service: string, state: 'lost' | 'damaged'): Advice | undefined;
  /** Where the mesh's backups are. `host` is a node's name. */
  backupFolders?(): readonly { readonly host: string; readonly path: string }[];
  metrics?(): readonly Sample[];
  /**
   * Returns the feature's figures for `robonet status`. Must finish within a fraction of a second, even while nodes are
   * down.
   */
  overview?(): Promise<readonly OverviewItem[]> | readonly OverviewItem[];
  stop?(): Promise<void> | void;
}

type Lister<Input, Item> = (input: Input, context: PolicyContext) => Promise<readonly Item[]> | readonly Item[];

/** One function for each method whose declaration matches. */
type Listers<Specs, Declaration, Item> = {
  readonly [Method in keyof Specs as Specs[Method] extends Declaration ? Method : never]: Lister<
    ParsedInputOf<Specs[Method]>,
    Item
  >;
};
type SectionOf<Name extends keyof Contracts, Section extends string> =
  Contracts[Name] extends Record<Section, infer Specs> ? Specs : unknown;
type ListersOf<Name extends keyof Contracts, Declaration, Item> = Listers<SectionOf<Name, 'api'>, Declaration, Item> &
  Listers<SectionOf<Name, 'rpc'>, Declaration, Item> &
  Listers<SectionOf<Name, 'streams'>, Declaration, Item>;

/** What each call touches, for the methods that declare `touches: 'computed'`. */
export type Touches<Name extends keyof Contracts> = ListersOf<Name, { readonly touches: 'computed' }, Touch>;
/** What each call would lose, for the methods that declare `loses`. */
export type Losses<Name extends keyof Contracts> = ListersOf<Name, { readonly loses: object }, DataLoss>;

/** A running feature, with a handler for everything its contract declares. */
export type Service<Name extends keyof Contracts> = ServiceHooks &
  ([keyof Touches<Name>] extends [never] ? unknown : { readonly touches: Touches<Name> }) &
  ([keyof Losses<Name>] extends [never] ? unknown : { readonly losses: Losses<Name> }) &
  (Contracts[Name] extends { api: infer Specs }
    ? { readonly api: Handlers<Omit<Specs, `${Name}.dependants`>, ApiContext> }
    : unknown) &
  (Contracts[Name] extends { rpc: infer Specs } ? { readonly rpc: Handlers<Specs, RpcContext> } : unknown) &
  (Contracts[Name] extends { streams: infer Specs } ? { readonly streams: StreamHandlers<Specs> } : unknown) &
  (Contracts[Name] extends { highRiskCommands: infer Specs }
    ? { readonly highRiskCommands: HighRiskCommandHandlers<Specs> }
    : unknown) &
  (Name extends keyof Provided ? { readonly provides: Provided[Name] } : unknown);

export interface AnyService extends ServiceHooks {
  readonly api?: Readonly<Record<string, (input: never, context: ApiContext) => unknown>>;
  readonly rpc?: Readonly<Record<string, (input: never, context: RpcContext) => unknown>>;
  readonly streams?: Readonly<Record<string, (input: never, context: never) => unknown>>;
  readonly highRiskCommands?: Readonly<Record<string, (input: never, context: HighRiskCommandContext) => unknown>>;
  readonly touches?: Readonly<Record<string, Lister<never, Touch>>>;
  readonly losses?: Readonly<Record<string, Lister<never, DataLoss>>>;
  readonly provides?: unknown;
}

/** The hardware that this node's identity is bound to. */
export interface BindingView {
  readonly kind: string;
  readonly reason: string;
  readonly facts: Readonly<Record<string, string>>;
}

/** The part of the platform that is the same for all features. */
export interface AgentEnvironment {
  readonly features: readonly Feature[];
  readonly node: MeshNode;
  /** The agent's own settings. The object is updated in place, so read a value each time it is needed. */
  readonly settings: EffectiveSettings;
  readonly liveSettings: LiveSettings;
  /** Masks the secrets that were read on this node. `log` already applies it. */
  readonly redactor: Redactor;
  readonly stateDirectory: string;
  readonly stateRegistry: StateRegistry;
  readonly runDirectory: string;
  readonly machine: Machine;
  readonly clock: Clock;
  readonly log: Log;
  /** The registry of all problems on this node, for the platform's own use. A feature uses `health` instead. */
  readonly healthRegistry: HealthRegistry;
  readonly logFeed: LogFeed;
  /** Timed steps for `robonet trace`. */
  readonly spans: Spans;
  readonly io: InstrumentedIo;
  binding(): BindingView;
  /** Stops the agent with this error. */
  fatal(error: unknown): void;
}

/** Everything a service may use. */
export interface Platform extends AgentEnvironment {
  readonly clock: MeshClock;
  readonly loop: StartLoop;
  readonly members: Members;
  /** Records the requests that peers make to this node, for Sentinel. */
  readonly activity: Activity;
  readonly authority: Authority;
  readonly policy: Policy;
  readonly permits: Permits;
  /** Throws unless the principal's role allows this API method. */
  checkRole(method: string, principal: Principal): Promise<void>;
  /** Returns the data that an API call would lose, without making the call. Throws if the caller may not make it. */
  lossesOf(method: string, input: unknown, context: PolicyContext): Promise<readonly DataLoss[]>;
  /** The same platform, whose `api`, `rpc` and `streams` act for this principal. Without it they act as the feature itself, which may call everything. */
  as(principal: Principal): Platform;
  /** Returns another feature's platform, to pass to the hooks that it declares, such as `backup`. */
  platformOf(feature: Feature): Platform;
  readonly config: FeatureConfig;
  /** Raises and clears problems, and reports background work that keeps failing. */
  readonly health: Health;
  /** Requests a declared operation. Commands use a declared change instead. */
  readonly approvals: HighRiskCommands;
  readonly rpc: RpcClient;
  /** The feature's keys in the replicated store (docs/internals/protocols/store.md). */
  readonly store: FeatureStore;
  readonly leader: Leader;
  readonly streams: StreamClient;
  readonly topics: TopicClient;
  /** Starts and lists what this node runs for the mesh (docs/internals/workloads.md). */
  readonly workloads: Workloads;
  /** This agent's local API, called in-process. */
  readonly api: ApiCaller;
  /** The feature's private folder. It may not exist yet. */
  readonly directory: string;
  /** Aborted when the agent stops, or when this start of the feature fails. */
  readonly signal: AbortSignal;
  /** The feature's files and databases, and the count of running time that expires their contents. */
  readonly state: FeatureState;
  /** Where this node keeps bulk data. */
  readonly dataDisk: DataDisk;
  /** The interface of a required feature; starts it if needed. */
  use<Name extends keyof Provided>(name: Name): Promise<Provided[Name]>;
  /** Replaces this feature's part of the capabilities and conditions that the node announces to other nodes. */
  announce(part: Announcement): void;
  /**
   * Returns this node's problems, from the platform and all features. Querying all is expensive, so frequent callers
   * pass the `only` feature that they need.
   */
  problems(only?: string): readonly Problem[];
  obligations(): readonly Obligation[];
  /**
   * Collects the inventories of this agent's features for a change of nodes, or for the end of `holder`'s rights. A plan
   * calls `status.difference` instead, which also asks the nodes themselves.
   */
  inventory(edits: readonly NodeEdit[], holder?: Holder): Promise<readonly Item[]>;
  restoreAdvice(service: string, state: 'lost' | 'damaged'): Advice | undefined;
  backupFolders(): readonly { readonly host: string; readonly path: string }[];
  metrics(): readonly Sample[];
  overview(): Promise<readonly OverviewItem[]>;
  /** Returns the names of the features that have started on this node, or have keys in the replicated store. */
  featuresInUse(): readonly string[];
}
