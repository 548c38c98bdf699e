/** Stops a service from a command, with an approval if it is protected and the user is no admin. */
import type { AgentClient } from '#agent/api/client.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';

/** Returns the nodes on which it may still run. */
export async function stopAndWait(client: AgentClient, name: string, context: VerbContext): Promise<readonly string[]> {
  const options = { signal: context.signal, timeoutMs: 0 };
  try {
    return (await client.call('services.stop', { name }, options)).unconfirmed;
  } catch (error) {
    if (!isFault(error, 'RN-SERVICE-004')) throw error;
  }
  context.output.note(`${name} is protected, so stopping it needs approval.`);
  const { request, nodes } = await client.call('services.request-stop', { name }, options);
  await approved(client, { request, value: null }, context);
  return (await client.call('services.await-stop', { name, nodes }, options)).unconfirmed;
}

/** Ends the sentence of a dry run. */
export async function conditionOfStop(client: AgentClient, name: string, { signal }: VerbContext): Promise<string> {
  try {
    return (await client.call('services.request-stop', { name, dryRun: true }, { signal })).needsApproval
      ? ', after approval'
      : '';
  } catch (error) {
    // An older agent protects no service.
    if (isUnsupportedByPeer(error)) return '';
    throw error;
  }
}
