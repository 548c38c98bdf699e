/** What the benchmark asks of three voters, whoever made them. */
export interface Deciders {
  readonly pids: readonly number[];
  /** Decisions a second, at the leader, each waited for by whoever asked; so many at a time. */
  load(inFlight: number, ms: number): Promise<number>;
  /** Milliseconds until another voter has got something decided. A frozen leader is woken then. */
  loseLeader(signal: 'SIGKILL' | 'SIGSTOP'): Promise<number>;
  stop(): Promise<void>;
}
