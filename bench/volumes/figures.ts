/** What the scripts inside the lab report. */
export const FAULT_KINDS = ['power cut', 'partition', 'frozen agent'] as const;

export interface Fault {
  readonly kind: (typeof FAULT_KINDS)[number];
  /** Whether the fault ends at a random moment around the lease's expiry, instead of after the failover. */
  readonly isBrief: boolean;
  /**
   * The node that gets the fault: whichever holds the databases, or the mesh's leader while it is their holder or a
   * standby.
   */
  readonly target: 'holder' | 'leading holder' | 'leading standby';
  /**
   * Whether the fault comes just after a standby has returned, while the holder still renews its lease through the
   * quorum.
   */
  readonly isSoon: boolean;
}

export const VIOLATIONS = ['corrupt', 'two writers', 'empty start', 'loss understated', 'loss not kept'] as const;
export type Violation = (typeof VIOLATIONS)[number];

/** What a fault did to one database. */
export interface Effect {
  readonly engine: string;
  readonly failovers: number;
  /** The time from the fault until the first commit on another node; null if the holder stayed. */
  readonly downMs: number | null;
  /** The longest time without a commit. */
  readonly pauseMs: number;
  /**
   * The time from the first lost commit to the last. `lostAfterMs` is the part after the fault, and `statedMs` the
   * bound that `status` reports.
   */
  readonly lostMs: number;
  readonly lostAfterMs: number;
  readonly statedMs: number;
  readonly violations: readonly Violation[];
}

/**
 * A fault with its effects. `load` is the machine's load average, and `failure` is the error if the databases did not
 * recover.
 */
export type Outcome = Fault & { readonly load: number; readonly effects: readonly Effect[]; readonly failure?: string };

export interface SyncSettings {
  readonly disk: 'card' | 'ssd';
  readonly faults: number;
  /** The repetitions of each timed measure. With 0, nothing is timed. */
  readonly rounds: number;
}

export interface SyncFault {
  readonly kind: Fault['kind'];
  /** The databases whose holder was hit, and how many of them went on elsewhere by themselves. */
  readonly databases: number;
  readonly failovers: number;
  /** The commits of all databases since the fault before, and how many of them are missing. */
  readonly confirmed: number;
  readonly lost: number;
}

/** Medians. The times are by the engine's name. */
export interface SyncTimes {
  readonly commitMs: Readonly<Record<string, number>>;
  readonly importMs: Readonly<Record<string, number>>;
  /** Transactions per second. */
  readonly pgbench: number;
}

export interface SyncFigures {
  readonly faults: readonly SyncFault[];
  readonly times: SyncTimes | undefined;
}

export interface SizeFigures {
  /** The size of the small database and, below, of the large database, in MB. */
  readonly small: number;
  readonly large: number;
  readonly pausesMs: readonly number[];
  readonly smallMs: number;
  readonly largeMs: number;
}

/** pgbench's transactions per second in each round, on a plain folder and on a replicated volume. */
export type PgbenchFigures = Readonly<Record<'plain' | 'replicated', readonly number[]>>;

export interface Usage {
  /** The bytes written to the data disk. */
  readonly writtenBytes: number;
  readonly journalLines: number;
  /** The CPU time of the whole node. */
  readonly cpuMs: number;
  /** The resident memory of the agent and the fencing process. */
  readonly memoryBytes: number;
}

export interface CostFigures {
  readonly periodMs: number;
  /** The number of commits in the busy period: on the plain folder, then on the volume. */
  readonly commits: readonly number[];
  /** The usage in the busy period of three nodes: the node with a plain folder, the holder, and the standby. */
  readonly busy: readonly Usage[];
  readonly idle: readonly Usage[];
}

export interface FullDiskFigures {
  readonly nodes: number;
  /** Where the runaway app writes. */
  readonly place: string;
  /** The number of successful writes of the well-behaved app. `failed` counts its failed writes. */
  readonly written: number;
  readonly failed: number;
  readonly hasMoved: boolean;
  /** The free space on the fullest disk, after the runaway app was stopped. */
  readonly leftBytes: number;
}
