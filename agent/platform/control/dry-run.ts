/**
 * The scope in which the dispatcher runs a call that has `dryRun`. Whatever writes calls `refuseInDryRun`, so a handler that
 * forgets the flag fails instead of changing something.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

/**
 * Marks the current call as a dry run. Timers that a handler starts inherit the scope, so it is closed when the call
 * ends.
 */
const scopes = new AsyncLocalStorage<{ isOpen: boolean } | undefined>();

export const isDryRun = (input: unknown): boolean => (input as { readonly dryRun?: unknown } | null)?.dryRun === true;

export const isInDryRun = (): boolean => scopes.getStore()?.isOpen === true;

export async function inDryRun<Result>(work: () => Result): Promise<Awaited<Result>> {
  const scope = { isOpen: true };
  try {
    return await scopes.run(scope, work);
  } finally {
    scope.isOpen = false;
  }
}

/**
 * Wraps a stream so that each item is produced in a dry-run scope. A generator would otherwise run in its consumer's
 * scope.
 */
export function streamInDryRun<Item>(items: AsyncIterable<Item>): AsyncIterableIterator<Item> {
  const iterator = items[Symbol.asyncIterator]();
  return {
    next: () => inDryRun(() => iterator.next()),
    return: () => inDryRun(async () => (await iterator.return?.()) ?? { done: true, value: undefined }),
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

/**
 * Runs `work` outside the dry-run scope. Use it for a step that also drives the agent's own work, such as starting a
 * feature or sending to a peer.
 */
export function outsideDryRun<Result>(work: () => Result): Result {
  return isInDryRun() ? scopes.run(undefined, work) : work();
}

/** Throws if called during a dry run. `change` completes "a dry run tried to". */
export function refuseInDryRun(change: string): void {
  if (isInDryRun())
    throw new Fault(ERROR_CODE.unexpectedError, `a dry run tried to ${change}`, {
      effect: 'Nothing was changed.',
      changedNothing: true,
    });
}

/** Throws if a dry run calls a method that could change something. Reads, previews and other dry runs are allowed. */
export function checkCallInDryRun(
  method: string,
  {
    risk,
    access,
    previewsWithout,
  }: { readonly risk?: string; readonly access?: string; readonly previewsWithout?: string },
  input: unknown,
): void {
  const isPreview = previewsWithout !== undefined && (input as Record<string, unknown>)[previewsWithout] == null;
  if (risk !== 'read' && access !== 'read' && !isDryRun(input) && !isPreview) refuseInDryRun(`call ${method}`);
}
