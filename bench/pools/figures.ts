export interface KillFigures {
  readonly killed: readonly string[];
  readonly lost: number;
  readonly doubled: number;
}

/** The results of the pool benchmark. Each list has one duration per round. */
export interface Figures {
  readonly jobs: number;
  readonly longJobs: number;
  readonly bullmqMs: readonly number[];
  readonly robonetMs: readonly number[];
  readonly longMs: readonly number[];
  readonly robonetLatencyMs: number;
  readonly kills: KillFigures;
}
