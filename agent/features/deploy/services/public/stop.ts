/** Stops a service, with an approval if it is protected and the caller is no admin. */
import type { ClientOptions } from '#agent/api/client.ts';
import type { Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';

/** Stops a service, requesting an approval if needed. Returns the nodes on which it may still run. */
export async function stopService(
  client: ApiCaller<ClientOptions>,
  name: string,
  context: Pick<Runner, 'output' | 'signal'>,
  approve: (request: string) => Promise<unknown>,
): Promise<readonly string[]> {
  const options = { signal: context.signal, timeoutMs: 0 };
  try {
    return (await client.call('services.stop', { name }, options)).unconfirmed;
  } catch (error) {
    if (!isFault(error, ERROR_CODE.serviceProtected)) throw error;
  }
  context.output.note(`${name} is protected, so stopping it needs approval.`);
  const { request, nodes } = await client.call('services.request-stop', { name }, options);
  if (request !== null) await approve(request);
  return (await client.call('services.await-stop', { name, nodes }, options)).unconfirmed;
}

export function unconfirmedStopText(name: string, nodes: readonly string[]): string {
  const next = 'An online node is still stopping it, and an offline one stops it when it reconnects.';
  return printable(`${name} may still run on ${nodes.join(', ')}. ${next}`);
}
