/**
 * The local API between the command line and the agent: HTTP over a UNIX socket, `POST /v1/<method>` with a JSON body,
 * `GET /v1/events` as NDJSON. Types only, so that the command line stays small; the server checks bodies in schemas.ts.
 */
import type { Report } from '#agent/features/onboarding/reports/report.ts';
import type { ActAnswer, ActRequest } from '#agent/features/actions/order.ts';
import type { DoctorReport } from '#agent/features/status/doctor/report.ts';
import type { RaftView, SandboxView } from '#agent/features/status/self-report.ts';
import type { DrainAccount } from '#agent/features/tasks/drain-account.ts';
import type { AskRequest, Outcome } from '#agent/features/queries/questions.ts';
import type { Answers, Draft, ScheduleView } from '#agent/features/workflows/schedule.ts';
import type { Graph } from '#agent/features/plans/graph.ts';
import type { PlacementView, SetWish } from '#agent/features/tasks/placement.ts';
import type { Cancelled, TaskView } from '#agent/features/tasks/task.ts';
import type { RunAllAnswer, RunAllRequest, RunAnswer, RunRequest, TaskReading } from '#agent/features/tasks/tasks.ts';
import type { OfferBy } from '#agent/features/update/offer.ts';
import type { AskedView, FederationView, SiteView } from '#mesh/driver/federation.ts';
import type { NextKeyWhere } from '#mesh/driver/identity-keeper.ts';
import type { NamedIdentity, TrustExplanation } from '#mesh/driver/mesh-node.ts';
import type { IdentityDocument } from '#mesh/hcth/identity-document.ts';
import type { NextKeyPlace } from '#mesh/hcth/identity-file.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import type { PushedRelease } from '#mesh/ledger/push-args.ts';
import type { HealReport } from '#mesh/swarm/heal-report.ts';
import type { FollowPlan, RepairPlan } from '#mesh/swarm/repair-views.ts';
import type {
  AdmissionMode,
  AdmissionRequest,
  ClosedView,
  DrainStage,
  EventRecord,
  FoundOptions,
  Invitation,
  InvitationShown,
  InviteOptions,
  JoinOptions,
  NodeView,
  Ordered,
  StatusView,
} from '#mesh/swarm/views.ts';

/** Version of this protocol; in every document as `v`. */
export const API_VERSION = 1;

/** What is true of the agent process itself. */
export interface AgentView {
  readonly version: string;
  readonly build: string;
  readonly pid: number;
  readonly uptimeMs: number;
  readonly port: number;
  readonly stateDirectory: string;
  readonly configuration: string | null;
  readonly interfaces: readonly { readonly name: string; readonly used: boolean; readonly text: string }[];
  readonly rssBytes: number;
}

/** Something a person should do something about. */
export interface Problem {
  readonly code: string;
  readonly severity: 'notice' | 'warning' | 'critical';
  readonly text: string;
  readonly next: string;
}

/** A board in sight that wants into a mesh and cannot ask, or was refused: what it says of itself by multicast, which nobody has verified. */
export interface PendingBoard {
  readonly fingerprint: string;
  readonly name: string;
  readonly address: string;
  readonly reason: string | null;
  readonly model: string | null;
  readonly memoryBytes: number | null;
  readonly mac: string | null;
}

/** What `robonet status --json` shows (protocol.md §2.16). */
export type StatusAnswer = StatusView & {
  /** Null without a mesh. */
  readonly raft: RaftView | null;
  readonly sandbox: SandboxView;
  readonly agent: AgentView;
  /** Of members only. */
  readonly pending: readonly PendingBoard[];
  readonly problems: readonly Problem[];
};

/** A request to another mesh; its result as text. */
export type AskedAnswer = Omit<AskedView, 'result'> & {
  readonly result: string | null;
  /** Of a command that has ended; its output is the result. */
  readonly command: { readonly exitCode: number; readonly stderr: string; readonly moreBytes: number } | null;
};

/** Other meshes. */
export type FederationAnswer = Omit<FederationView, 'asked'> & { readonly asked: readonly AskedAnswer[] };

/** This node's own identity, safe to print. */
export interface IdentityView {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  readonly binding: { readonly kind: string; readonly reason: string; readonly facts: Readonly<Record<string, string>> };
  readonly incarnation: number | null;
  /** Rotations of its key so far. */
  readonly rotation: number;
  readonly nextKey: NextKeyWhere;
  /** Closed identities whose place this node has taken. */
  readonly replaces: readonly ClosedView[];
}

/** What `rotate` takes: texts as they were read from files, so that the agent judges them. */
export interface RotateRequest {
  /** `rnk1.…`; null for the key on the device. */
  readonly nextKey: string | null;
  readonly recovery: boolean;
  /** An identity document as JSON; null for this device's own identity. */
  readonly document: string | null;
  readonly dryRun: boolean;
}

/** How far a node is out of service. */
export interface DrainView {
  readonly aid: string;
  readonly name: string;
  readonly fingerprint: string;
  /** `done`: safe to unplug. `cut-short`: it went before that, and `account` has what was put at risk. */
  readonly stage: 'in-service' | DrainStage | 'cut-short';
  /** What it still holds alone; null where this node was not told. */
  readonly account: DrainAccount | null;
}

type Nothing = Readonly<Record<string, never>>;

/** Every method with what it takes and gives. */
export interface ApiMethods {
  status: { readonly request: Nothing; readonly response: StatusAnswer };
  init: { readonly request: FoundOptions; readonly response: StatusAnswer };
  join: { readonly request: JoinOptions; readonly response: StatusAnswer };
  leave: { readonly request: { readonly votersLost?: boolean | undefined }; readonly response: StatusAnswer };
  invite: { readonly request: InviteOptions; readonly response: Invitation };
  invitations: { readonly request: Nothing; readonly response: readonly InvitationShown[] };
  report: { readonly request: Report; readonly response: { readonly heard: number } };
  'revoke-invitation': { readonly request: { readonly tokenId: string }; readonly response: Nothing };
  approve: { readonly request: { readonly fingerprint: string; readonly replaces?: string | undefined }; readonly response: AdmissionRequest };
  deny: { readonly request: { readonly fingerprint: string; readonly reason: string }; readonly response: AdmissionRequest };
  forget: { readonly request: { readonly node: string }; readonly response: Ordered<NodeView> };
  close: { readonly request: { readonly node: string; readonly replacedBy: string | null }; readonly response: Ordered<ClosedView> };
  rotate: { readonly request: RotateRequest; readonly response: { readonly rotation: number; readonly aid: string } };
  'identity-document': { readonly request: { readonly node: string | null }; readonly response: IdentityDocument };
  /** A secret: the document with the next key. */
  'export-next-key': { readonly request: Nothing; readonly response: IdentityDocument };
  'forget-next-key': { readonly request: { readonly digest: string; readonly how: NextKeyPlace['how']; readonly place: string }; readonly response: Nothing };
  bar: { readonly request: { readonly node: string; readonly reason: string }; readonly response: Ordered<NamedIdentity> };
  'add-voter': { readonly request: { readonly node: string; readonly witness: boolean }; readonly response: Ordered<NamedIdentity> };
  'repair-quorum': { readonly request: { readonly reason: string; readonly plan: string | null }; readonly response: RepairPlan };
  'follow-log': { readonly request: { readonly node: string; readonly plan: string | null }; readonly response: FollowPlan };
  'remove-voter': { readonly request: { readonly node: string }; readonly response: Ordered<NamedIdentity> };
  unbar: { readonly request: { readonly node: string }; readonly response: Ordered<NamedIdentity> };
  settle: { readonly request: { readonly node: string; readonly copy: string | null }; readonly response: Ordered<unknown> };
  drill: { readonly request: { readonly nodes: readonly string[]; readonly reason: string }; readonly response: Ordered<null> };
  /** Take a node out of service, or (`isOver`) back into it. */
  drain: { readonly request: { readonly node: string; readonly isOver: boolean }; readonly response: Ordered<null> };
  'drain-view': { readonly request: { readonly node: string }; readonly response: DrainView };
  /** Machines do something, one after the other (agent/features/actions/registry.ts); a dry run says what it would mean. */
  act: { readonly request: ActRequest; readonly response: ActAnswer };
  /** A piece of a file on a node that everybody there may read, in base64; empty behind its end. */
  'file-read': {
    readonly request: { readonly node: string; readonly path: string; readonly offset: number };
    readonly response: { readonly size: number; readonly version: string; readonly data: string };
  };
  'file-digest': {
    readonly request: { readonly node: string; readonly path: string };
    readonly response: { readonly digest: string; readonly version: string };
  };
  /** A piece of a file that is to be put there; how much of it is there now. */
  'file-bring': {
    readonly request: { readonly node: string; readonly digest: string; readonly size: number; readonly offset: number; readonly data: string };
    readonly response: { readonly there: number };
  };
  'set-admission': { readonly request: { readonly admission: AdmissionMode }; readonly response: Ordered<null> };
  'set-quorum': { readonly request: { readonly command: string; readonly quorum: number | null }; readonly response: Ordered<null> };
  /** A person says yes or no to a request that waits. */
  answer: { readonly request: { readonly request: string; readonly approves: boolean; readonly reason: string }; readonly response: CommandView };
  policy: { readonly request: Nothing; readonly response: PolicyView };
  /** Where a request stands. */
  request: { readonly request: { readonly request: string }; readonly response: CommandView };
  /** The mesh's log: packed entries in base64url, the genesis first. */
  log: { readonly request: Nothing; readonly response: readonly string[] };
  federation: { readonly request: Nothing; readonly response: FederationAnswer };
  'federation-card': { readonly request: { readonly doors: readonly string[] }; readonly response: { readonly card: string; readonly fingerprint: string } };
  /** What a card, or a fingerprint that has asked, stands for. */
  'federation-read': { readonly request: { readonly site: string }; readonly response: Pick<SiteView, 'aid' | 'fingerprint' | 'name' | 'doors'> };
  'federation-add': { readonly request: Pick<SiteView, 'aid' | 'name' | 'doors' | 'exports'>; readonly response: Ordered<null> };
  'federation-remove': { readonly request: { readonly site: string }; readonly response: Ordered<null> };
  'federation-run': {
    readonly request: { readonly site: string; readonly job: string; readonly command: readonly string[] };
    readonly response: { readonly id: string };
  };
  'federation-result': { readonly request: { readonly request: string }; readonly response: AskedAnswer };
  blink: { readonly request: { readonly node: string }; readonly response: { readonly name: string; readonly signs: string } };
  trust: { readonly request: { readonly node: string }; readonly response: TrustExplanation };
  identity: { readonly request: Nothing; readonly response: IdentityView };
  events: { readonly request: { readonly limit: number }; readonly response: readonly EventRecord[] };
  ping: { readonly request: { readonly node: string }; readonly response: { readonly rttMs: number } };
  /** Run a command where it fits. Answers when it has begun. */
  run: { readonly request: RunRequest; readonly response: RunAnswer };
  /** Run the same command on all nodes that are meant. Answers when it has begun everywhere, or not. */
  'run-all': { readonly request: RunAllRequest; readonly response: RunAllAnswer };
  /** The best so many nodes for a command; nothing runs. */
  'place-set': { readonly request: SetWish; readonly response: PlacementView };
  /** Ask all nodes that are meant about themselves (agent/features/queries/registry.ts). */
  ask: { readonly request: AskRequest; readonly response: readonly Outcome[] };
  /** What it would mean to keep a schedule; no node is asked. */
  'schedule-draft': { readonly request: { readonly steps: Graph }; readonly response: Draft };
  /** Keep it on this node. The steps are what runs; the sentence is for people. */
  'schedule-add': { readonly request: { readonly sentence: string; readonly steps: Graph }; readonly response: ScheduleView };
  schedules: { readonly request: Nothing; readonly response: readonly ScheduleView[] };
  /** With what nodes said in the last run; null where none was, or the agent has started since. */
  schedule: { readonly request: { readonly schedule: string }; readonly response: { readonly schedule: ScheduleView; readonly answers: Answers | null } };
  /** Begin it now. Answers when it has begun. */
  'schedule-run': { readonly request: { readonly schedule: string }; readonly response: ScheduleView };
  'schedule-dismiss': { readonly request: { readonly schedule: string }; readonly response: ScheduleView };
  'schedule-remove': { readonly request: { readonly schedule: string }; readonly response: ScheduleView };
  /** What a task has written from `offset` on, waited for so long. */
  'task-read': { readonly request: { readonly task: string; readonly offset: number; readonly waitMs: number }; readonly response: TaskReading };
  /** Standard input in base64, from `offset` on; null: that was all. Not taken: bring the same again. */
  'task-write': {
    readonly request: { readonly task: string; readonly offset: number; readonly data: string | null };
    readonly response: { readonly taken: boolean };
  };
  'task-cancel': { readonly request: { readonly task: string }; readonly response: Cancelled };
  tasks: { readonly request: Nothing; readonly response: readonly TaskView[] };
  /** Have members install another agent, one after the other. */
  'push-agent': { readonly request: { readonly nodes: readonly string[]; readonly release: PushedRelease }; readonly response: Ordered<null> };
  /** Releases of the agent for this processor that members have. */
  releases: { readonly request: { readonly arch: string }; readonly response: readonly OfferBy[] };
  /** Bytes of one from `offset` on, in base64. */
  'release-read': {
    readonly request: { readonly node: string; readonly digest: string; readonly offset: number };
    readonly response: { readonly data: string };
  };
  /** Null where this node has lived through no split. */
  'heal-report': { readonly request: Nothing; readonly response: { readonly report: HealReport | null } };
  doctor: { readonly request: { readonly peers: readonly string[] }; readonly response: DoctorReport };
}

export type ApiMethod = keyof ApiMethods;
