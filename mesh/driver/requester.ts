/** Tracks the operator on whose behalf asynchronous work runs, so that its high-risk requests name that operator. */
import { AsyncLocalStorage } from 'node:async_hooks';

const scopes = new AsyncLocalStorage<{ operator: string | undefined }>();

export const currentRequester = (): string | undefined => scopes.getStore()?.operator;

export async function requestingAs<Result>(operator: string | undefined, work: () => Result): Promise<Awaited<Result>> {
  const scope = { operator };
  try {
    return await scopes.run(scope, work);
  } finally {
    // Timers that the work has started inherit the scope.
    scope.operator = undefined;
  }
}
