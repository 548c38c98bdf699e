/** The interface of a running node, on which the agent depends. The driver implements it around the pure swarm with a real clock, TCP and disk. */
import type { Millis } from '#core/time/time.ts';
import type { OperationName } from '#mesh/approvals/catalogue.ts';
import type { IdentityDocument, ReadIdentity } from '#mesh/hcth/identity-document.ts';
import type { NextKeyPlace } from '#mesh/hcth/identity-file.ts';
import type { NextKey } from '#mesh/hcth/next-key.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PushedRelease } from '#mesh/ledger/push-args.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import type {
  AdmissionMode,
  AdmissionRequest,
  Capabilities,
  ClosedView,
  Condition,
  EventRecord,
  FoundOptions,
  Invitation,
  InvitationShown,
  InviteOptions,
  JoinOptions,
  NodeView,
  Ordered,
  OwnStatusView,
  StatusView,
} from '#mesh/node/state/views.ts';
import type { HealReport } from '#mesh/node/log/heal-report.ts';
import type { FollowPlan, RepairPlan } from '#mesh/node/state/repair-views.ts';
import type { TrustAccount } from '#mesh/node/state/trust-explanation.ts';
import type { RpcMethod } from '#mesh/wire/rpc-method.ts';
import type { Access } from '#mesh/trust/rights.ts';
import type { Grant, RightsPolicy } from '#mesh/wire/access-names.ts';
import type { PeerMonitor } from '#mesh/node/links/peer-monitor.ts';
import type { Restriction } from '#mesh/node/state/traffic.ts';

import type { Approvals } from './approvals.ts';
import type { Credentials } from './credentials.ts';
import type { Federation } from './federation.ts';
import type { NextKeyWhere } from './identity-keeper.ts';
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

export interface MeshNode {
  /** Raises the mesh version to the one the members support, which ends the rollback window. */
  finalizeUpgrade(dryRun: boolean): Promise<{ readonly from: number; readonly to: number }>;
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
  invite(options: InviteOptions): Promise<Invitation>;
  /** Open and used invitations without their secrets. */
  invitations(): Promise<readonly InvitationShown[]>;
  revokeInvitation(tokenId: string): Promise<void>;
  /** `fingerprint` must be complete (16 characters, separators optional). */
  approve(fingerprint: string, replaces?: string): Promise<AdmissionRequest>;
  deny(fingerprint: string, reason: string): Promise<AdmissionRequest>;
  /** Record that the owner vouches for a member. Only a verified member or a voter may ask. */
  verify(aidOrName: string): Promise<NamedIdentity>;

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

  // Methods that need approval resolve when their request is in the log; `highRiskRequest` shows its progress.

  /** Remove a member that will not come back. */
  forget(aidOrName: string): Promise<Ordered<NodeView>>;
  /** Close an identity whose keys are gone; `replacedBy` names the member that has taken its place. */
  closeIdentity(aidOrName: string, replacedBy: string | null): Promise<Ordered<ClosedView>>;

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

  /** The history from which a peer's trust follows, and its offline-checkable export. */
  explainTrust(aidOrName: string): Promise<TrustExplanation>;
  /** Bans an identity, and its machine too if the hardware holds a secret. */
  bar(aidOrName: string, reason: string): Promise<Ordered<NamedIdentity>>;
  /** Lifts a ban. A conviction remains. */
  unbar(aidOrName: string): Promise<Ordered<NamedIdentity>>;
  /** Adds a voter once it has caught up with the log, or removes one. The last cannot be removed. */
  /** A `witness` leads only if no other voter can. */
  addVoter(aidOrName: string, witness: boolean): Promise<Ordered<NamedIdentity>>;
  removeVoter(aidOrName: string): Promise<Ordered<NamedIdentity>>;
  /** Plans a repair that makes this node the only voter after a lost quorum. With the plan's id, performs it. */
  repairQuorum(reason: string, plan: string | null): Promise<RepairPlan>;
  /** Plans, or with the plan's id performs, the adoption of another member's log. */
  follow(aidOrName: string, plan: string | null): Promise<FollowPlan>;
  /** Resolves an identity conflict. `copy` is the copy's boot id, address or MAC; null if there is only one machine. */
  settle(aidOrName: string, copy: string | null): Promise<Ordered<unknown>>;
  /** Runs a rollout that changes nothing, to test the approval process. */
  drill(targets: readonly string[], reason: string): Promise<Ordered<null>>;
  /** Drains members one at a time, or with `isOver` returns them to service. */
  drain(targets: readonly string[], isOver: boolean): Promise<Ordered<null>>;
  /** Installs a release on members one at a time. Each reports after the new agent has passed its health check. */
  pushAgent(targets: readonly string[], release: PushedRelease): Promise<Ordered<null>>;
  /** Runs an operation on members one at a time. `words` are its arguments. */
  act(
    operation: OperationName,
    words: readonly string[],
    targets: readonly string[],
    reason: string,
    unattended?: boolean,
  ): Promise<Ordered<null>>;
  /** Replace the list of sensitive data that a member may receive whatever its trust. */
  grant(aidOrName: string, grants: readonly Grant[]): Promise<Ordered<null>>;
  setRightsPolicy(policy: RightsPolicy): Promise<Ordered<null>>;
  setAdmission(admission: AdmissionMode): Promise<Ordered<null>>;
  /** Sets the approval quorum of a command or class; null restores the default. */
  setQuorum(command: string, quorum: number | null): Promise<Ordered<null>>;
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

  announceSelf(facts: { name: string; capabilities: Capabilities; conditions: readonly Condition[] }): void;
  hint(address: AddressHint): void;
  /** Call when an interface changes. Probes every link, and dials all unlinked members at once. */
  networkChanged(): void;
  /** Moves to another port and keeps the open links. Throws, and changes nothing, if the port cannot be opened. */
  listenOn(port: number): Promise<void>;
  /** Whether a linked member accepts a new connection on this port. */
  canDial(aid: string, port: number): Promise<boolean>;
  /** What answers at an offline member's `HOST:PORT`. */
  probePort(address: string): Promise<PortAnswer>;
  /** Round trip through the authenticated link; used by `doctor` and the benchmarks. */
  ping(aidOrName: string): Promise<{ rttMs: number }>;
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

export interface NamedIdentity {
  readonly aid: string;
  readonly name: string;
  readonly fingerprint: string;
}

export type TrustExplanation = { readonly peer: NodeView } & TrustAccount;
