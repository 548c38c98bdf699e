export type SystemName = 'roboNet' | 'other version' | 'Docker Compose';

/** One measured time. */
export interface Sample {
  readonly system: SystemName;
  /** What was timed, which is the heading of the sample's row. */
  readonly what: string;
  readonly ms: number;
}
