/** The interface of a running node, on which the agent depends. The driver implements it around the pure swarm with a real clock, TCP and disk. */
import type { Millis } from '#core/time/time.ts';
import type { IdentityDocument, ReadIdentity } from '#mesh/hcth/identity-document.ts';
import type { NextKeyPlace } from '#mesh/hcth/identity-file.ts';
import type { NextKey } from '#mesh/hcth/next-key.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import type {
  EventRecord,
  FoundOptions,
  JoinOptions,
  NodeView,
  OwnStatusView,
  StatusView,
} from '#mesh/node/state/views.ts';
import type { HealReport } from '#mesh/node/log/heal-report.ts';
import type { RpcMethod } from '#mesh/wire/rpc-method.ts';
import type { Access } from '#mesh/trust/rights.ts';
import type { SelfFacts } from '#mesh/node/state/step.ts';
import type { PeerMonitor } from '#mesh/node/links/peer-monitor.ts';
import type { Restriction } from '#mesh/node/state/traffic.ts';

import type { Approvals } from './approvals.ts';
import type { Credentials } from './credentials.ts';
import type { Federation } from './federation.ts';
import type { NextKeyWhere } from './identity-keeper.ts';
import type { MeshCommands } from './mesh-commands.ts';
import type { OperatorHandler } from './operator/gateway.ts';
import type { PortAnswer } from './port-probe.ts';
import type { Streams } from './streams/streams.ts';
import type { Topics } from './streams/topics.ts';
import type { NodeStore } from './store/node-store.ts';
import type { Store } from './store/store.ts';
import type { DeviceKeys } from './device-keys.ts';
import type { Supposition, VoterForecast } from '#mesh/node/voters/voter-forecast.ts';

/** An unverified address of a node, as from mDNS. */
export interface AddressHint {
  readonly host: string;
  readonly port: number;
  /** The mesh tag (16 hex digits) to which the node at this address claims to belong; null if unknown. */
  readonly meshTag: string | null;
  readonly origin: 'mdns' | 'typed' | 'cache' | 'gossip';
}

/** The options of a key rotation. */
export interface RotationOrder {
  /** The key to rotate to; null to use the next key that is stored on the device. */
  readonly nextKey: NextKey | null;
  /** Whether to sign the rotation with the next key alone, because the current key may be stolen or lost. */
  readonly recovery: boolean;
  /** The identity to take over, for a recovery on another device; otherwise null. */
  readonly document: ReadIdentity | null;
  readonly dryRun: boolean;
}

export interface MeshNode extends Pick<MeshCommands, keyof MeshCommands> {
  /** Load state, advance the incarnation durably, listen. Throws a Fault when state cannot be trusted or written. */
  start(): Promise<void>;
  /** Sends BYE on every link, flushes the pending data and closes the node. */
  stop(): Promise<void>;
  /** The TCP port on which the node is listening. */
  readonly port: number;

  /** Returns the status of this node and all members. Takes time in proportion to the number of members. */
  status(): StatusView;
  ownStatus(): OwnStatusView;
  /** Returns one member's entry of `status().nodes` without building the whole status; undefined if it is unknown. */
  memberView(aid: string): NodeView | undefined;
  /** Returns the voters that the mesh would choose if these members, by identity, changed as supposed. */
  forecastVoters(supposed: ReadonlyMap<string, Supposition>): VoterForecast;
  /** The remaining leader lease: 0 without one, unlimited for a sole voter. */
  leaseMs(): Millis;
  /** The remote host of the link to a member, as observed by this node; null without a link. */
  linkedHost(aid: string): string | null;
  /** The software that a member ran at its last link, such as `robonet 1.2.3`. It is stored, and null if unknown. */
  softwareOf(aid: string): string | null;
  /** Returns the latest `limit` events, newest first. */
  recentEvents(limit: number): readonly EventRecord[];
  /** Calls back for every new event until the returned function is called. */
  onEvent(listener: (event: EventRecord) => void): () => void;

  /** Founds a new mesh with this node as its only member. Rejects if the node already belongs to a mesh. */
  found(options: FoundOptions): Promise<StatusView>;
  /**
   * Joins a mesh. Resolves when the node is admitted with a token, or is waiting for approval. Rejects if it is
   * refused.
   */
  join(options: JoinOptions): Promise<StatusView>;
  /**
   * Leaves the mesh: commits the departure if the log is reachable, then deletes the local mesh state. `votersLost` allows it without a quorum, and only then.
   */
  leave(votersLost?: boolean): Promise<void>;

  /** The replicated key-value store. */
  readonly store: Store &
    Pick<
      NodeStore,
      | 'used'
      | 'plainChargeOf'
      | 'recentChanges'
      | 'storedChanges'
      | 'decrypt'
      | 'encryptBy'
      | 'withheld'
      | 'withoutSiteKey'
      | 'isPlaintext'
      | 'decryptForApproval'
    >;
  readonly keys: DeviceKeys;

  readonly streams: Streams;
  readonly topics: Topics;

  readonly approvals: Approvals;
  readonly credentials: Credentials;
  /** Registers the handler that receives each connection on which an operator has authenticated. */
  serveOperators(handler: OperatorHandler): void;

  /** Per-peer traffic counters and signed reports; undefined while the node is not running. */
  readonly monitor: Omit<PeerMonitor, 'restrict'> | undefined;
  /** Replaces the restrictions on peers, by identity. They last until the node's next incarnation. */
  restrict(restrictions: ReadonlyMap<string, Restriction>): void;

  /** Dials a member's address with a copy of this node's keys, for a drill. Resolves when the attempt has ended. */
  dialAsCopy(host: string, port: number): Promise<void>;

  /** The interface to federated meshes. */
  readonly federation: Federation;

  /** Returns how often this node's key has been rotated, and where the key for the next rotation is stored. */
  identity(): { readonly rotation: number; readonly nextKey: NextKeyWhere };
  /** The public identity document of a member, or of this node (null). */
  identityDocument(aidOrName: string | null): Promise<IdentityDocument>;
  /**
   * Returns this node's identity document including its next key. The result is a secret, to be kept on paper, in
   * escrow or on a USB stick.
   */
  exportNextKey(): Promise<IdentityDocument>;
  /** Deletes the local next key, after it has been stored elsewhere. */
  letNextKeyGo(digest: string, place: NextKeyPlace): Promise<void>;
  /** Rotates this node's key or, with `dryRun`, only checks that it can be rotated. */
  rotate(order: RotationOrder): Promise<{ readonly rotation: number; readonly aid: string }>;

  /** Approves or denies a request on this voter, by id prefix. */
  answerRequest(request: string, approves: boolean, reason: string): Promise<CommandView>;
  /** Finds a pending or finished request by id prefix. */
  highRiskRequest(typed: string): CommandView;
  /** The admission and approval policy. */
  policy(): PolicyView;
  /** The packed log from the genesis, for independent verification. */
  log(): readonly Uint8Array[];

  /** The members' report of the last network partition; null if this node has seen none. */
  healReport(): Promise<HealReport | null>;

  /** Adds an agent event to the node's event log and stream. */
  record(event: {
    readonly code: string;
    readonly severity: EventRecord['severity'];
    readonly text: string;
    readonly data?: EventRecord['data'];
  }): void;

  announceSelf(facts: SelfFacts): void;
  hint(address: AddressHint): void;
  /** Probes every link, and dials all unconnected members at once. Call it when a network interface changes. */
  networkChanged(): void;
  /** Moves to another port and keeps the open links. Throws, and changes nothing, if the port cannot be opened. */
  listenOn(port: number): Promise<void>;
  /** Whether a linked member accepts a new connection on this port. */
  canDial(aid: string, port: number): Promise<boolean>;
  /**
   * Probes an offline member's `HOST:PORT`, and returns whether it is open, closed or unreachable, or which disk fault
   * the member reports.
   */
  probePort(address: string): Promise<PortAnswer>;
  /**
   * Calls a method on a peer. The request is encoded before this returns. Byte strings in the response are views into the receive buffer: copy those that are
   * kept.
   */
  ask<Request, Response>(
    aidOrName: string,
    verb: RpcMethod<Request, Response>,
    question: Request,
    timeoutMs: Millis,
  ): Promise<Response>;
  /** Serves a method to members that have `access` (default `work`). A synchronous result is sent at once. */
  serve<Request, Response>(
    verb: RpcMethod<Request, Response>,
    handler: (question: Request, from: string) => Promise<Response> | Response,
    access?: Access,
  ): void;
  /**
   * Returns why a member lacks this access on this node, with the command that resolves it. Returns null if the member
   * has the access.
   */
  accessRefusal(aid: string, access: Access): string | null;
  /** Calls a method on a peer like {@link ask}, with raw bytes as request and response. */
  request(aidOrName: string, verb: string, body: Uint8Array, timeoutMs: Millis): Promise<Uint8Array>;
  /** Serves a method like {@link serve}, with raw bytes as request and response. */
  handle(
    verb: string,
    handler: (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array,
    access?: Access,
  ): void;
}
