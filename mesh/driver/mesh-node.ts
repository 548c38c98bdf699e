/**
 * The mesh as the agent sees it: one running node. Implemented by the driver (real clock, TCP, disk) around the pure
 * swarm; the agent's API, discovery and command line depend on this interface alone.
 */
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
import type { Streams } from './streams/streams.ts';
import type { Topics } from './streams/topics.ts';
import type { Store } from './store/store.ts';

/** An address somebody claims a node listens on; only ever a hint (mDNS). */
export interface AddressHint {
  readonly host: string;
  readonly port: number;
  /** Mesh tag (16 hex digits) the hint claims, null for unknown. */
  readonly meshTag: string | null;
  readonly origin: 'mdns' | 'typed' | 'cache' | 'gossip';
}

/** What a rotation is made with. */
export interface RotationOrder {
  /** The next key, where it is not on the device. */
  readonly nextKey: NextKey | null;
  /** With the next key alone: the current one may be in other hands, or gone. */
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

  status(): StatusView;
  /** For how long nobody else can be leading: 0 without a lease, without end for the only voter. */
  leaseMs(): Millis;
  /** The address at which the link with a member ends, as this node sees it and whatever the member says; null where there is none. */
  linkedHost(aid: string): string | null;
  /** Newest first, at most `limit`. */
  recentEvents(limit: number): readonly EventRecord[];
  /** Calls back for every new event until the returned function is called. */
  onEvent(listener: (event: EventRecord) => void): () => void;

  /** Found a mesh of one. Fault when this node already belongs to one. */
  found(options: FoundOptions): Promise<StatusView>;
  /** Resolves when admitted (token) or when standing in the lobby (request); rejects with a Fault naming the refusal. */
  join(options: JoinOptions): Promise<StatusView>;
  /**
   * Orderly departure: committed in the mesh's log where it can be reached, then mesh state is removed here. With `votersLost`
   * also where nothing can be decided any more, and only there.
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
  readonly store: Store & { used(prefix: string): number };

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

  // What takes approval resolves when its request stands in the log; `highRiskRequest` says what becomes of it.

  /** Remove a member that will not come back. */
  forget(aidOrName: string): Promise<Ordered<NodeView>>;
  /** Close an identity whose keys are gone; `replacedBy` names the member that has taken its place. */
  closeIdentity(aidOrName: string, replacedBy: string | null): Promise<Ordered<ClosedView>>;

  /** Rotations of this node's key so far, and where the key of the next one is. */
  identity(): { readonly rotation: number; readonly nextKey: NextKeyWhere };
  /** What is public of an identity: of a member, or (null) of this node. */
  identityDocument(aidOrName: string | null): Promise<IdentityDocument>;
  /** The same of this node with its next key: a secret for paper, escrow or USB. */
  exportNextKey(): Promise<IdentityDocument>;
  /** The next key is in safe hands: the copy here goes. */
  letNextKeyGo(digest: string, place: NextKeyPlace): Promise<void>;
  /** Rotate this node's key, or say whether it could be (`dryRun`). */
  rotate(order: RotationOrder): Promise<{ readonly rotation: number; readonly aid: string }>;

  /** The history from which a peer's trust follows, and its offline-checkable export. */
  explainTrust(aidOrName: string): Promise<TrustExplanation>;
  /** An identity, and where its hardware keeps a secret its machine too, may never come back. */
  bar(aidOrName: string, reason: string): Promise<Ordered<NamedIdentity>>;
  /** Lift a bar; a conviction stays. */
  unbar(aidOrName: string): Promise<Ordered<NamedIdentity>>;
  /** Give a member a vote as soon as it has caught up with the log; take one away, but never the last. */
  /** With `witness` it is to vote only, and does not lead while another one can. */
  addVoter(aidOrName: string, witness: boolean): Promise<Ordered<NamedIdentity>>;
  removeVoter(aidOrName: string): Promise<Ordered<NamedIdentity>>;
  /** The plan by which this node becomes the only voter of a mesh that has lost its quorum; with its id, it is carried out. */
  repairQuorum(reason: string, plan: string | null): Promise<RepairPlan>;
  /** The same for taking the log of another member. */
  follow(aidOrName: string, plan: string | null): Promise<FollowPlan>;
  /** Which machine of a contested identity is the copy: its boot id, address or MAC; null for "it is one machine". */
  settle(aidOrName: string, copy: string | null): Promise<Ordered<unknown>>;
  /** Members take their turns one after the other, and change nothing: for trying out what takes approval. */
  drill(targets: readonly string[], reason: string): Promise<Ordered<null>>;
  /** Members go out of service one after the other, or (`isOver`) come back. */
  drain(targets: readonly string[], isOver: boolean): Promise<Ordered<null>>;
  /** Members install another agent, one after the other; each tells only when it has proved itself. */
  pushAgent(targets: readonly string[], release: PushedRelease): Promise<Ordered<null>>;
  /** Members carry out a command, one after the other; the words are its own. */
  act(operation: OperationName, words: readonly string[], targets: readonly string[], reason: string, unattended?: boolean): Promise<Ordered<null>>;
  /** Replace the list of sensitive data that a member may receive whatever its trust. */
  grant(aidOrName: string, grants: readonly Grant[]): Promise<Ordered<null>>;
  setRightsPolicy(policy: RightsPolicy): Promise<Ordered<null>>;
  /** Who may join. */
  setAdmission(admission: AdmissionMode): Promise<Ordered<null>>;
  /** How many must approve a command, or all of a class; null for as many as the mesh asks for by itself. */
  setQuorum(command: string, quorum: number | null): Promise<Ordered<null>>;
  /** A person at this voter says yes or no to a request, named by the beginning of its number. */
  answerRequest(request: string, approves: boolean, reason: string): Promise<CommandView>;
  /** A request, settled or not. */
  highRiskRequest(typed: string): CommandView;
  /** What the mesh demands before it lets machines in and lets commands run. */
  policy(): PolicyView;
  /** The mesh's log, packed, the genesis first: for whoever wants to read it without trusting anybody. */
  log(): readonly Uint8Array[];

  /** What each side did in the last split of the network, as far as members tell; null where this node has lived through none. */
  healReport(): Promise<HealReport | null>;

  /** An event of the agent's own, into the same file and stream as the mesh's. */
  record(event: { readonly code: string; readonly severity: EventRecord['severity']; readonly text: string; readonly data?: EventRecord['data'] }): void;

  announceSelf(facts: { name: string; capabilities: Capabilities; conditions: readonly Condition[] }): void;
  hint(address: AddressHint): void;
  /** An interface came or went: every link is probed now, everybody else dialled at once. */
  networkChanged(): void;
  /** Moves to another port and keeps the open links. Throws, and changes nothing, if the port cannot be opened. */
  listenOn(port: number): Promise<void>;
  /** Whether a linked member accepts a new connection on this port. */
  canDial(aid: string, port: number): Promise<boolean>;
  /** Round trip through the authenticated link; used by `doctor` and the benchmarks. */
  ping(aidOrName: string): Promise<{ rttMs: number }>;
  /**
   * Ask a peer something over its link; resolves with the answer. The question is written before this returns. Byte strings in
   * the answer are views into the received record: copy what is kept for long.
   */
  ask<Request, Response>(aidOrName: string, verb: RpcMethod<Request, Response>, question: Request, timeoutMs: Millis): Promise<Response>;
  /** Answer members that have `access` (default `work`). An answer returned at once is written at once, a promised one when it comes. */
  serve<Request, Response>(
    verb: RpcMethod<Request, Response>,
    handler: (question: Request, from: string) => Promise<Response> | Response,
    access?: Access,
  ): void;
  /** Why a member lacks this access here, with the command that resolves it; null where it has it. */
  accessRefusal(aid: string, access: Access): string | null;
  /** {@link ask} with bytes that only the two ends understand. */
  request(aidOrName: string, verb: string, body: Uint8Array, timeoutMs: Millis): Promise<Uint8Array>;
  /** {@link serve} with such bytes. */
  handle(verb: string, handler: (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array, access?: Access): void;
}

/** A peer and why it is trusted as it is. */
/** An identity, as people see it. */
export interface NamedIdentity {
  readonly aid: string;
  readonly name: string;
  readonly fingerprint: string;
}

export type TrustExplanation = { readonly peer: NodeView } & TrustAccount;
