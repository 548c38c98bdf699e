import { type Millis, SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';

/** A timeout for each method that returns a promise. For a method that returns a stream, it applies to each item. */
export type Deadlines<Calls> = {
  readonly [Name in keyof Calls as Calls[Name] extends Waiting ? Name : never]: Millis;
};

type Waiting = (...input: never[]) => Promise<unknown> | AsyncIterable<unknown>;
type Method = (...input: unknown[]) => unknown;

/**
 * Thrown when a call of a machine port times out. The call may still take effect later, so a port must keep conflicting
 * calls in their order.
 */
export class DeadlineExceeded extends Error {
  constructor(port: string, method: string, deadlineMs: Millis) {
    super(`${port} did not respond within ${String(deadlineMs / SECOND)} s (${method})`);
  }
}

const dispose = (value: unknown): PromiseLike<void> | undefined =>
  (value as Partial<AsyncDisposable> | undefined)?.[Symbol.asyncDispose]?.();

export function withDeadlines<Calls extends object>(port: string, calls: Calls, deadlines: Deadlines<Calls>): Calls {
  const limited = (name: string, method: Method): Method => {
    const deadlineMs = (deadlines as Readonly<Record<string, Millis | undefined>>)[name];
    if (deadlineMs === undefined) return method;
    const within = <Value>(work: Promise<Value>): Promise<Value> =>
      new Promise((resolve, reject) => {
        const giveUp = (): void => {
          reject(new DeadlineExceeded(port, name, deadlineMs));
          // A socket that arrives now has no owner, and would keep its port for ever.
          work.then(dispose).catch(() => undefined);
        };
        const timer = systemClock.after(deadlineMs, giveUp).unref();
        work.finally(() => clearTimeout(timer)).then(resolve, reject);
      });
    return (...input) => {
      const result = method(...input) as Promise<unknown> | AsyncIterable<unknown>;
      return Symbol.asyncIterator in result ? limitEachItem(result, within) : within(result);
    };
  };
  const methods = new Map<string, Method>();
  return new Proxy(calls, {
    get: (target, name): unknown => {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function' || typeof name !== 'string') return member;
      if (!methods.has(name)) methods.set(name, limited(name, (member as Method).bind(target)));
      return methods.get(name);
    },
  });
}

async function* limitEachItem<Item>(
  stream: AsyncIterable<Item>,
  within: <Value>(work: Promise<Value>) => Promise<Value>,
): AsyncGenerator<Item> {
  const items = stream[Symbol.asyncIterator]();
  let isWaiting = false;
  try {
    for (;;) {
      isWaiting = true;
      const next = await within(items.next());
      isWaiting = false;
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    const closed = Promise.resolve(items.return?.());
    // A stream that hangs closes only after its next item, and the caller already has an error.
    if (isWaiting) closed.catch(() => undefined);
    else await within(closed);
  }
}
