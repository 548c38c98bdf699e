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

/** An unverified address of a node, as from mDNS. */
export interface AddressHint {
  readonly host: string;
  readonly port: number;
  /** Mesh tag (16 hex digits) the hint claims, null for unknown. */
  readonly meshTag: string | null;
  readonly origin: 'mdns' | 'typed' | 'cache' | 'gossip';
}

/** The options of a key rotation. */
export interface RotationOrder {
  /** The next key, where it is not on the device. */
  readonly nextKey: NextKey | null;
  /** Sign with the next key alone, because the current one may be stolen or lost. */
  readonly recovery: boolean;
  /** Recovery on another device: the identity to take over. */
  readonly document: ReadIdentity | null;
  readonly dryRun: boolean;
}

export interface MeshNode extends Pick<MeshCommands, keyof MeshCommands> {
  /** Load state, advance the incarnation durably, listen. Throws a Fault when state cannot be trusted or written. */
  start(): Promise<void>;
  /** Say BYE on every link, flush, close. */
  stop(): Promise<void>;
  /** The port really listened on. */
  readonly port: number;

  /** Takes time in proportion to the number of members. */
  status(): StatusView;
  ownStatus(): OwnStatusView;
  /** One entry of `status().nodes`. */
  memberView(aid: string): NodeView | undefined;
  /** The remaining leader lease: 0 without one, unlimited for a sole voter. */
  leaseMs(): Millis;
  /** The remote host of the link to a member, as observed by this node; null without a link. */
  linkedHost(aid: string): string | null;
  /** Newest first, at most `limit`. */
  recentEvents(limit: number): readonly EventRecord[];
  /** Calls back for every new event until the returned function is called. */
  onEvent(listener: (event: EventRecord) => void): () => void;

  /** Found a mesh of one. Fault when this node already belongs to one. */
  found(options: FoundOptions): Promise<StatusView>;
  /** Resolves when admitted with a token, or when waiting in a lobby. Rejects with the refusal. */
  join(options: JoinOptions): Promise<StatusView>;
  /**
   * Leaves the mesh: commits the departure if the log is reachable, then deletes the local mesh state. `votersLost` allows it without a quorum, and only then.
   */
  leave(votersLost?: boolean): Promise<void>;

  /** The replicated key-value store. */
  readonly store: Store & Pick<NodeStore, 'used' | 'recentChanges'>;

  readonly streams: Streams;
  readonly topics: Topics;

  readonly approvals: Approvals;
  readonly credentials: Credentials;
  /** Receives each connection on which an operator has authenticated. */
  serveOperators(handler: OperatorHandler): void;

  /** Per-peer traffic counters and signed reports; undefined while the node is not running. */
  readonly monitor: Omit<PeerMonitor, 'restrict'> | undefined;
  /** Replaces the restrictions on peers, by identity. They last until the node's next incarnation. */
  restrict(restrictions: ReadonlyMap<string, Restriction>): void;

  /** Other meshes. */
  readonly federation: Federation;

  /** Rotations of this node's key so far, and where the key of the next one is. */
  identity(): { readonly rotation: number; readonly nextKey: NextKeyWhere };
  /** The public identity document of a member, or of this node (null). */
  identityDocument(aidOrName: string | null): Promise<IdentityDocument>;
  /** This node's identity document with its next key. A secret, for paper, escrow or a USB stick. */
  exportNextKey(): Promise<IdentityDocument>;
  /** Deletes the local next key, after it has been stored elsewhere. */
  letNextKeyGo(digest: string, place: NextKeyPlace): Promise<void>;
  /** Rotate this node's key, or say whether it could be (`dryRun`). */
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
  /** Call when an interface changes. Probes every link, and dials all unlinked members at once. */
  networkChanged(): void;
  /** Moves to another port and keeps the open links. Throws, and changes nothing, if the port cannot be opened. */
  listenOn(port: number): Promise<void>;
  /** Whether a linked member accepts a new connection on this port. */
  canDial(aid: string, port: number): Promise<boolean>;
  /** What answers at an offline member's `HOST:PORT`. */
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
  /** Why a member lacks this access here, with the command that resolves it; null where it has it. */
  accessRefusal(aid: string, access: Access): string | null;
  /** {@link ask} with opaque bytes. */
  request(aidOrName: string, verb: string, body: Uint8Array, timeoutMs: Millis): Promise<Uint8Array>;
  /** {@link serve} with opaque bytes. */
  handle(
    verb: string,
    handler: (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array,
    access?: Access,
  ): void;
}
