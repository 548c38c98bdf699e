/** Views of the mesh for the agent's API, the command line and tests. Plain data without secrets. */
import type { Millis } from '#core/time/time.ts';
import type { TimingProfile } from '#mesh/consensus/config/timing.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { TrustAction } from '#mesh/trust/permissions.ts';
import type { Rights, SuspensionCause } from '#mesh/trust/rights.ts';
import type { AdmissionKind, Grant } from '#mesh/wire/access-names.ts';
import type { RepairAdvice } from './repair-views.ts';

/** A member's liveness, as known here. `stopped` and `left` are announced by the member itself. */
export type Liveness = 'up' | 'suspect' | 'down' | 'stopped' | 'left';

/**
 * The state of this node's link to a member. `failing`: a link is needed but cannot be established, although other
 * members may reach the member. `none`: no link is needed.
 */
export type LinkState = 'open' | 'failing' | 'none';

export type NodeState = 'unjoined' | 'joining' | 'lobby' | 'member' | 'contested' | 'refused';

/** A trust level, from 0 (T0, a stranger) to 4 (T4, fully trusted). */
export type TrustLevel = 0 | 1 | 2 | 3 | 4;

/** What a node can do; announced to all members. Unknown facts are null, never guessed. */
export interface Capabilities {
  readonly agentVersion: string;
  /** The CPU architecture, such as `arm64` or `x64`. */
  readonly arch: string;
  readonly os: string;
  readonly kernel: string;
  /** Identifier of the hardware profile, e.g. `raspberry-pi-4b`, `generic-x86-64-mini-pc`. */
  readonly profile: string;
  /** The board's or machine's own name, e.g. `Raspberry Pi 4 Model B Rev 1.4`. */
  readonly model: string | null;
  readonly cpu: { readonly model: string | null; readonly cores: number; readonly maxMhz: number | null };
  readonly memoryBytes: number;
  readonly gpu: string | null;
  readonly storage: {
    readonly kind: 'sd' | 'emmc' | 'nvme' | 'ssd' | 'hdd' | 'virtual' | 'unknown';
    readonly bytes: number;
    readonly freeBytes: number;
  };
  /** Named skills, sorted, e.g. `code-execution`, `data-processing`, `network-io`, `ai-inference`. */
  readonly skills: readonly string[];
  /** MAC addresses of permanent interfaces, sorted, lower case with colons. */
  readonly macs: readonly string[];
  /** The `labels` of the node's configuration, such as `place: attic`. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The stage of the node's drain; absent unless the node is draining or drained. */
  readonly drain?: DrainStage;
  /** The node class that the owner has set. Absent if none is set. */
  readonly class?: NodeClass;
  /** True if the node is a laptop, by its configured class or, without one, by its hardware. */
  readonly sleeps?: true;
  readonly battery?: true;
  /** True if Wi-Fi is the node's only network connection. */
  readonly wireless?: true;
  /**
   * How the agent got onto the node. `upgraded` means that the node was installed before nodes had
   * classes, so its vote stays as it was chosen then.
   */
  readonly origin?: (typeof ORIGINS)[number];
  /** The hardware devices attached to the node. */
  readonly devices?: readonly Device[];
}

/**
 * The node classes. A server is always on. An edge node is a robot, kiosk or sensor box. A laptop is somebody's
 * computer.
 */
export const NODE_CLASSES = ['server', 'edge', 'laptop'] as const;
export type NodeClass = (typeof NODE_CLASSES)[number];

export const ORIGINS = ['installed', 'upgraded'] as const;

export const DEVICE_KINDS = ['serial', 'video', 'sound', 'usb', 'gpio', 'i2c'] as const;

export interface Device {
  readonly kind: (typeof DEVICE_KINDS)[number];
  /** The device's current file, such as `/dev/ttyUSB0`. */
  readonly path: string;
  /** The name that the device reports, or an empty string. */
  readonly name: string;
  /** The paths that keep identifying the device when `path` changes, for use by apps. */
  readonly stableNames: readonly string[];
}

/**
 * The stages of a drain. `tasks`: the node is handing over its tasks and results. `vote`: it is handing over its vote.
 * `done`: it may be unplugged.
 */
export const DRAIN_STAGES = ['tasks', 'vote', 'done'] as const;
export type DrainStage = (typeof DRAIN_STAGES)[number];

export type ConditionKind =
  | 'under-voltage'
  | 'throttled'
  | 'hot'
  | 'storage-read-only'
  | 'storage-worn'
  | 'storage-filling'
  | 'memory-low'
  | 'clock-unsynchronised'
  | 'hardware-changed';

/** A current or past hardware problem of a node. */
export interface Condition {
  readonly kind: ConditionKind;
  readonly severity: 'notice' | 'warning' | 'critical';
  /** Plain-language cause with the value, e.g. "the power supply sags below 4.63 V; use the board's own supply". */
  readonly text: string;
  readonly value: number | null;
  readonly worst: number | null;
  readonly unit: string | null;
  /** When the condition began, by the wall clock of the reporting node. */
  readonly since: Millis;
  /** When the condition cleared, or null while it lasts. */
  readonly until: Millis | null;
}

/** An identity conflict: one identity in use on two machines. */
export interface ConflictView {
  readonly aid: string;
  readonly name: string;
  readonly since: Millis;
  /** Whether this node acts on the conflict: this node saw or verified it, or a voter or two members reported it. */
  readonly believed: boolean;
  /** The names of the members that reported the conflict. */
  readonly observers: readonly string[];
  /**
   * The two machines, starting with the one that connected first. `boot` is the value that `robonet identity settle
   * --copy` takes.
   */
  readonly holders: readonly {
    readonly boot: string;
    readonly incarnation: number;
    readonly address: string | null;
    readonly macs: readonly string[];
  }[];
  readonly text: string;
}

export interface BannedView {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  readonly cause: 'equivocation' | 'owner';
  readonly reason: string;
  /** The hexadecimal digest of the proof of equivocation, or null if there is no proof. */
  readonly evidence: string | null;
  /** The kind of hardware binding that is banned with the identity, or null if there is none. */
  readonly hardware: string | null;
  readonly at: Millis;
}

/** One member as seen from this node; the node itself is in the list too (`self: true`). */
export interface NodeView {
  /** The member's identity, in the form `rn1…`. */
  readonly aid: string;
  /** The member's fingerprint, in the form `XXXX-XXXX-XXXX-XXXX`. */
  readonly fingerprint: string;
  readonly name: string;
  readonly self: boolean;
  readonly role: string;
  readonly voter: boolean;
  /** Whether the member is a witness: a voter that leads only if no other voter can. */
  readonly witness: boolean;
  readonly leader: boolean;
  readonly liveness: Liveness;
  /** Whether the member is flapping between up and down. Its individual changes are then not reported. */
  readonly unstable: boolean;
  /** The state of the link between this node and the member. */
  readonly link: LinkState;
  /** The name of the member that relays the open link. */
  readonly via?: string;
  /** When this node last heard from the member, by this node's wall clock; null if it never has. */
  readonly lastSeen: Millis | null;
  readonly rttMs: number | null;
  /** The member's last used address, as `host:port`; null if none is known. */
  readonly address: string | null;
  readonly trust: TrustView | null;
  /** The member's rights, or null for a node that is not a member. */
  readonly access: AccessView | null;
  readonly incarnation: number | null;
  /** How often the member's key has been rotated, as far as this node has learned; null if its keys are unknown. */
  readonly rotation: number | null;
  readonly capabilities: Capabilities | null;
  readonly conditions: readonly Condition[];
  readonly joinedAt: Millis | null;
  /** The member's identity conflict, or null if it has none. */
  readonly contest: ConflictView | null;
}

/**
 * What a member may do, as this node sees it. A node's view of itself leaves out the trust that other members have in
 * it.
 */
export interface AccessView {
  readonly admission: AdmissionKind;
  /** True if an admin has marked the member as a device at another site. */
  readonly remote?: true;
  readonly rights: Rights;
  readonly grants: readonly Grant[];
  readonly suspended: SuspensionCause | null;
  /** Whether the member's trust is low only because its history with this node is short. */
  readonly isNew: boolean;
  /** Why the member is suspended or may not start work, with the command that resolves this; otherwise null. */
  readonly remedy: string | null;
}

/** This node's own judgement of one peer. */
export interface TrustView {
  readonly score: number;
  readonly level: TrustLevel;
  /** True if `score` and `level` are the voters' median instead of this node's own. */
  readonly fromVoters?: true;
  readonly standing: 'clear' | 'frozen' | 'contested' | 'convicted';
  /**
   * The length credit ℓ, in frames. The score also depends on the time credit A (`timeCreditMs`) and the debt D
   * (`debt`).
   */
  readonly lengthCredit: number;
  readonly timeCreditMs: Millis;
  readonly debt: number;
  /** Count of breaks by class, e.g. `{ B1: 2 }`. */
  readonly breaks: Readonly<Record<string, number>>;
  readonly sent: { readonly incarnation: number; readonly sequence: number };
  readonly received: { readonly incarnation: number; readonly sequence: number };
  readonly lastCheckpointAt: Millis | null;
  /**
   * What the peer may do on this node, given its admission, level and role. Includes `voter` if the peer is eligible to
   * become a voter.
   */
  readonly may: readonly TrustAction[];
}

/** Stored evidence that does not convict, with both conflicting objects if this node has them. */
export interface KeptEvidence {
  /** The name of the file in the folder `evidence`. */
  readonly name: string;
  readonly class: BreakClass;
  readonly why: string;
  /** Signed objects in hexadecimal. */
  readonly objects: readonly { readonly body: string; readonly sig: string }[];
}

/** A machine waiting in the lobby for a person's approval. */
export interface AdmissionRequest {
  /** The machine's fingerprint, which a person types after comparing it with the machine's own screen. */
  readonly fingerprint: string;
  readonly aid: string;
  readonly name: string;
  readonly address: string;
  readonly since: Millis;
  readonly expiresAt: Millis;
  readonly capabilities: Capabilities | null;
}

/** The reply to a high-risk command once it is in the log: the request id, and the command's subject. */
export interface Ordered<Value> {
  /** The id of the approval request, or null if the only voter decided the command at once. */
  readonly request: string | null;
  readonly value: Value;
}

export interface MeshView {
  /** The mesh id, as 64 hexadecimal digits. */
  readonly id: string;
  /** The mesh tag: the first 16 digits of the mesh id, as sent in mDNS announcements and HELLO messages. */
  readonly tag: string;
  readonly name: string;
  readonly admission: AdmissionMode;
  readonly trustProfile: TrustProfile;
  readonly timing: TimingProfile;
  readonly quorum: number;
  readonly voters: number;
  readonly leader: string | null;
  readonly term: number;
  readonly commitIndex: number;
  readonly foundedAt: Millis;
  /** The mesh version. Version 1 agents do not report it. */
  readonly version?: number;
  /** Why this agent has stopped applying the log until it is upgraded; null if it has not stopped. */
  readonly upgradeRequired?: string | null;
  /** A fork between this node's log and another member's; null if there is none. */
  readonly parting: ForkView | null;
  /** Repair decisions that the owner must make; normally empty. */
  readonly repairs: readonly RepairAdvice[];
}

/**
 * A fork: two different histories of the log, both signed by the mesh's sole voter. The owner must choose one of them.
 */
export interface ForkView {
  /** The peer that holds the other history. */
  readonly with: string;
  /** The index of the first log entry that differs. */
  readonly entry: number;
  /** The number of entries from `entry` on in the peer's history. `ours` is the same count for this node's history. */
  readonly theirs: number;
  readonly ours: number;
  /** Descriptions of what the other history would change. */
  readonly differences: readonly string[];
  readonly text: string;
  /** The instruction, with its command, that resolves the fork. */
  readonly next: string;
}

export type AdmissionMode = 'closed' | 'approve' | 'token' | 'open';
export type TrustProfile = 'lab' | 'home' | 'fleet';

/** The part of the status that describes no other member. */
export type OwnStatusView = Pick<
  StatusView,
  'state' | 'stateReason' | 'startReason' | 'degraded' | 'self' | 'mesh' | 'strangers'
>;

/** Everything `robonet status` needs, in one consistent snapshot. */
export interface StatusView {
  readonly state: NodeState;
  /** Why this node is not (yet) a member, or what it waits for; null for a healthy member. */
  readonly stateReason: string | null;
  readonly self: NodeView;
  readonly startReason: string;
  readonly degraded: readonly string[];
  readonly mesh: MeshView | null;
  readonly nodes: readonly NodeView[];
  readonly requests: readonly AdmissionRequest[];
  /** High-risk commands that wait for approval or are being carried out. */
  readonly approvals: readonly CommandView[];
  /** The permanently closed identities, newest first. They can never be members again. */
  readonly closed: readonly ClosedView[];
  /** Machines that connected under many unknown identities. */
  readonly strangers: readonly StrangerView[];
  readonly barred: readonly BannedView[];
}

/** An identity that will never be used again, because its keys are gone. */
export interface ClosedView {
  readonly aid: string;
  readonly fingerprint: string;
  readonly name: string;
  /** When the identity was closed, by the voter's wall clock. */
  readonly closedAt: Millis;
  /** The identity that replaced the closed one, or null. */
  readonly successor: { readonly aid: string; readonly fingerprint: string; readonly name: string | null } | null;
}

/** One entry of the event stream: a stable code, a message and details. */
export interface EventRecord {
  /** When the event occurred, in wall-clock milliseconds. */
  readonly at: Millis;
  /** A refusal code (mesh/wire/refusal.ts) or an event code, in capitals with underscores. */
  readonly code: string;
  readonly severity: 'info' | 'notice' | 'warning' | 'critical';
  readonly text: string;
  /** The identity that the event concerns, as text; null if there is no authenticated identity. */
  readonly aid: string | null;
  /** The network address from which the event's cause came; null if it did not come from the network. */
  readonly source: string | null;
  readonly data: Readonly<Record<string, string | number | boolean | null>>;
}

/** A machine that connected under many unknown identities. Times are by the local wall clock. */
export interface StrangerView {
  /** The machine's MAC address from this node's neighbour table; null if it is not known. */
  readonly mac: string | null;
  readonly addresses: readonly string[];
  readonly identities: number;
  /** The number of the machine's connection attempts that were refused. */
  readonly turnedAway: number;
  readonly firstAt: Millis;
  readonly lastAt: Millis;
}

/** Options of `robonet init`. */
export interface FoundOptions {
  readonly name: string;
  readonly admission: AdmissionMode;
  readonly trustProfile: TrustProfile;
  /** The Raft timing profile. If absent, the trust profile determines it. */
  readonly timing?: TimingProfile | undefined;
}

/** Options of `robonet invite`. */
export interface InviteOptions {
  readonly role: 'member' | 'voter' | 'observer';
  readonly uses: number;
  readonly expiresInMs: Millis;
  /** A note that is shown in lists of invitations, such as the host that the invitation is for. */
  readonly label: string | null;
  /**
   * True if the invitation is for hosts that nobody named. Machines that join with it get no rights from their
   * admission.
   */
  readonly unattended?: boolean | undefined;
}

export interface Invitation {
  /** The invitation token (`rnj1.…`). It is a secret: print it only on request, and never log it. */
  readonly token: string;
  readonly tokenId: string;
  readonly meshId: string;
  readonly meshName: string;
  readonly expiresAt: Millis;
  /** The remaining uses. */
  readonly uses: number;
  readonly role: string;
  readonly standing: 'open' | 'used' | 'revoked' | 'expired';
  /** The note that was given when the invitation was made, or null. */
  readonly label: string | null;
  /** The identities that have used the invitation, as text. */
  readonly usedBy: readonly string[];
  /** The id of the request that must be approved before the invitation is valid; null if none is needed. */
  readonly request: string | null;
}

/** An invitation in a list: without its secret. */
export type InvitationShown = Omit<Invitation, 'token' | 'request'>;

/** How this node joins a mesh: with an invitation token, or by requesting approval. */
export type JoinOptions =
  | { readonly mode: 'token'; readonly token: string; readonly peers: readonly string[] }
  | {
      readonly mode: 'request';
      /** The name, tag or id of the mesh. Null selects the only discovered mesh, and fails if there are several. */
      readonly mesh: string | null;
      /**
       * The fingerprint of a member, as a person has read it on that member's own screen. Null means trust on first
       * use.
       */
      readonly expect: string | null;
      readonly peers: readonly string[];
    };
