/** What the benchmark asks of three voters, whoever made them. */
export interface Deciders {
  readonly pids: readonly number[];
  /** Decisions a second, at the leader, each waited for by whoever asked; so many at a time. */
  load(inFlight: number, ms: number): Promise<number>;
  /** Milliseconds until another voter has got something decided. A frozen leader is woken then. */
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
