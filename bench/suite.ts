/** What a benchmark suite receives and returns. */

export interface SuiteOptions {
  readonly rounds: number;
  /** Whether to use smaller sizes, so that a suite finishes in about a minute. */
  readonly brief: boolean;
  readonly hosts: readonly number[];
  readonly agents: readonly number[];
  readonly joiners: readonly number[];
  readonly nodes: number | undefined;
  readonly files: readonly string[];
  readonly idleSeconds: number | undefined;
  /** The duration of the soak and pressure suites; undefined for their default. */
  readonly minutes: number | undefined;
  readonly photos: number | undefined;
  readonly apps: number | undefined;
  readonly faults: number | undefined;
  readonly moves: number | undefined;
  readonly megabytes: number | undefined;
  readonly parts: readonly string[] | undefined;
  /** The path of a built checkout of another version, to compare with. */
  readonly beside: string | undefined;
  /** Reports progress. */
  readonly say: (line: string) => void;
}

export interface SuiteResult {
  /** The raw results, which are written to dist/bench.json. */
  readonly figures: unknown;
  readonly table: string;
}

export type Suite = (options: SuiteOptions) => Promise<SuiteResult> | SuiteResult;
