/** Gets the plan of a change, for every kind of client. */
import type { AgentClient, ClientOptions } from '#agent/api/client.ts';
import { BODY_BYTES_MAX } from '#agent/api/limits.ts';
import { ifUnsupported } from '#agent/platform/calls/older-agents.ts';
import type { Change, Plan } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { featuresFor } from '#agent/platform/feature-names.ts';

export type Client = ApiCaller<ClientOptions> & Partial<Pick<AgentClient, 'checkRole' | 'reconnect'>>;

/**
 * Returns the declared change with this name, loading only the feature that the name begins with. A name without a
 * feature prefix is the name of an API method that has none.
 */
export async function findChange(features: readonly Feature[], name: string): Promise<Change> {
  for (const feature of featuresFor(features, name)) {
    const found = (await feature.changes?.())?.changes.find((change) => change.name === name);
    if (found !== undefined) return found;
  }
  // A newer client recognizes this wording, and then computes the plan itself.
  throw new Fault(ERROR_CODE.invalidRequest, `no method plans the change ${name}`, {
    next: 'The API reference lists the changes.',
  });
}

/**
 * Gets a change's plan from the agent. If the agent is too old to have the change, or the input is too large for a
 * request, the same planning code runs in this client, against the agent's API.
 */
export async function planChange<Given, Input, Resolved>(
  client: Client,
  change: Change<Given, Input, Resolved>,
  given: Given,
  signal: AbortSignal = new AbortController().signal,
): Promise<Plan<Resolved>> {
  const input = change.withoutSecrets?.(given) ?? given;
  const request = { change: change.name, input: input as Record<string, unknown> };
  if (Buffer.byteLength(JSON.stringify(request)) <= BODY_BYTES_MAX) {
    const plan = await client.call('changes.plan', request, { signal, timeoutMs: 0 }).catch(ifUnsupported(undefined));
    if (plan !== undefined) return plan as Plan<Resolved>;
  }
  await client.checkRole?.(change.method, signal);
  return computePlan(client, change, input, signal);
}

export async function computePlan<Given, Input, Resolved>(
  client: Client,
  change: Change<Given, Input, Resolved>,
  given: Given,
  signal: AbortSignal,
): Promise<Plan<Resolved>> {
  return change.plan(await parseInput(change, given), { api: withoutTimeLimit(client, signal) });
}

/**
 * Validates a change's input, and applies its defaults. The validator loads only for a change that has a schema, so
 * that short commands stay quick.
 */
export async function parseInput<Given, Input>({ input }: Change<Given, Input>, given: Given): Promise<Input> {
  if (input === undefined) return given as unknown as Input;
  const { validate } = await import('#agent/platform/codec/validate.ts');
  return validate(input, given);
}

export function withoutTimeLimit(client: Client, signal?: AbortSignal): ApiCaller & Pick<Client, 'reconnect'> {
  const fixed = { timeoutMs: 0, ...(signal && { signal }) };
  return {
    call: (method, input, options) => client.call(method, input, { ...fixed, ...options }),
    stream: (method, input, options) => client.stream(method, input, { ...fixed, ...options }),
    ...(client.reconnect && { reconnect: client.reconnect }),
  };
}
