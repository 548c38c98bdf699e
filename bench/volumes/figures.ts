/** What the scripts inside the lab report. */
export interface Fault {
  readonly kind: 'frozen agent' | 'partition' | 'power cut';
  /** It ends at a random moment around the end of the lease. Otherwise it ends after the failover. */
  readonly isBrief: boolean;
  /** The node that meets it: whichever holds the databases, or the leader in one of these roles. */
  readonly target: 'holder' | 'leading holder' | 'leading standby';
  /** A standby has just returned, so the holder still renews its lease through the quorum. */
  readonly isSoon: boolean;
}

export const VIOLATIONS = ['corrupt', 'two writers', 'empty start', 'loss understated', 'loss not kept'] as const;
export type Violation = (typeof VIOLATIONS)[number];

/** What a fault did to one database. */
export interface Effect {
  readonly engine: string;
  readonly failovers: number;
  /** From the fault until the first commit on another node. Null if the holder stayed. */
  readonly downMs: number | null;
  /** The longest time without a commit. */
  readonly pauseMs: number;
  /** From the first lost commit to the last, the part of that after the fault, and the bound that `status` states. */
  readonly lostMs: number;
  readonly lostAfterMs: number;
  readonly statedMs: number;
  readonly violations: readonly Violation[];
}

/** `load` is the machine's load average. `failure` says why the databases did not recover. */
export type Outcome = Fault & { readonly load: number; readonly effects: readonly Effect[]; readonly failure?: string };

export interface SizeFigures {
  /** In MB. */
  readonly small: number;
  readonly large: number;
  readonly pausesMs: readonly number[];
  readonly smallMs: number;
  readonly largeMs: number;
}

/** Transactions per second. */
export type PgbenchFigures = Readonly<Record<'plain' | 'replicated', readonly number[]>>;

export interface Usage {
  /** To the data disk. */
  readonly writtenBytes: number;
  readonly journalLines: number;
  /** Of the whole node. */
  readonly cpuMs: number;
  /** Resident, of the agent and the fence. */
  readonly memoryBytes: number;
}

export interface CostFigures {
  readonly periodMs: number;
  /** In the busy period, on the plain folder and on the volume. */
  readonly commits: readonly number[];
  /** With a plain folder, on the holder, and on the standby. */
  readonly busy: readonly Usage[];
  readonly idle: readonly Usage[];
}

export interface FullDiskFigures {
  readonly nodes: number;
  /** Where the runaway app writes. */
  readonly place: string;
  /** The other app's writes. */
  readonly written: number;
  readonly failed: number;
  readonly hasMoved: boolean;
  /** On the fullest disk, after the stop. */
  readonly leftBytes: number;
}
