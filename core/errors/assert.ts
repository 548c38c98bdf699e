/** Assertions check our own invariants. Input from a peer, a file or a user must never trigger one. */

/** Thrown by {@link assert}: a bug of ours; the process ends and the service manager restarts it. */
export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure';
}

/** Throws if an invariant does not hold. Assertions stay enabled in production. */
export function assert(condition: boolean, why: string): asserts condition {
  if (!condition) throw new AssertionFailure(why);
}

/** Marks the `default` case of an exhaustive switch, so that the compiler proves it unreachable. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${String(value)}`);
}
