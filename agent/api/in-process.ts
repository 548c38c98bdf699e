/** Calls the local API from inside the agent, with the same validation as over the socket. */
import { Readable } from 'node:stream';
import type { ApiCaller, ApiRouter, CallOptions } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { outsideCall } from '#agent/platform/control/call-scope.ts';
import { checkCallInDryRun } from '#agent/platform/control/dry-run.ts';
import { authorize, principalFor } from '#agent/platform/policy/roles.ts';

export function inProcessCaller(router: ApiRouter, principalOf: () => Principal, stopping: AbortSignal): ApiCaller {
  const call = async (
    method: string,
    input: unknown,
    { signal = stopping, body }: CallOptions = {},
  ): Promise<unknown> => {
    const route = await router(method);
    if (route === undefined) throw new Fault(ERROR_CODE.invalidRequest, `no method ${method.slice(0, 80)}`);
    checkCallInDryRun(method, route.spec, input);
    const principal = principalFor(principalOf(), method);
    // The dispatcher checks the role too, but only after the input has been validated. It alone knows a step's role.
    if (principal.operation === undefined) authorize(principal, route.spec);
    const context = { principal, signal, body: body ?? Readable.from([]), hasBody: body !== undefined };
    return outsideCall(() => route.invoke(validate(route.spec.input, input), context));
  };
  async function* stream(method: string, input: unknown, options?: CallOptions): AsyncIterable<unknown> {
    yield* (await call(method, input, options)) as AsyncIterable<unknown>;
  }
  return { call, stream } as ApiCaller;
}
