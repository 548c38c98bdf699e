/** The interface through which the benchmark drives a cluster of three voters, of roboNet or of etcd. */
export interface Deciders {
  readonly pids: readonly number[];
  /**
   * Writes to the leader for `ms`, with `inFlight` writes outstanding, and returns the acknowledged writes per second.
   */
  load(inFlight: number, ms: number): Promise<number>;
  /**
   * Kills or freezes the leader, and returns the milliseconds until a write through another voter succeeds. A frozen
   * leader is then resumed.
   */
  loseLeader(signal: 'SIGKILL' | 'SIGSTOP'): Promise<number>;
  stop(): Promise<void>;
}

export const VALUE_BYTES = 250;

/** Acknowledged writes per second from `inFlight` writers, each with its own key. */
export async function measureWrites(
  inFlight: number,
  ms: number,
  put: (key: string) => Promise<unknown>,
): Promise<number> {
  const since = performance.now();
  let done = 0;
  const writer = async (key: string): Promise<void> => {
    for (; performance.now() - since < ms; done += 1) await put(key);
  };
  await Promise.all(Array.from({ length: inFlight }, async (_, number) => writer(`bench/key-${String(number)}`)));
  return (done * 1_000) / (performance.now() - since);
}
