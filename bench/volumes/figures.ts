/** What the scripts inside the lab report. */
export type FaultKind = 'frozen agent' | 'partition' | 'power cut';

export interface FaultOutcome {
  readonly engine: string;
  readonly kind: FaultKind;
  /** From the fault until the first commit on the other node. */
  readonly downMs: number;
  /** From the first lost commit to the last, and the bound that `status` states. */
  readonly lostMs: number;
  readonly statedMs: number;
  readonly isCorrupt: boolean;
  readonly hadTwoWriters: boolean;
  readonly startedEmpty: boolean;
}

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
  /** With a plain folder, on the holder, and on the standby. */
  readonly busy: readonly Usage[];
  readonly idle: readonly Usage[];
  readonly litestream: readonly { readonly lostMs: number; readonly memoryBytes: number }[];
}
