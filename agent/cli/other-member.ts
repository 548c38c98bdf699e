import type { AgentClient } from '#agent/api/client.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { clientFor, reconnectAvoiding } from './connection.ts';
import { findNode } from './find-node.ts';

/**
 * Returns a client that is connected, if possible, to another node than the one in the command's first argument. A
 * command that removes or investigates a node needs this: that node neither observes itself nor learns the outcome of
 * its own removal.
 */
export async function clientOfOtherMember(invocation: Invocation, signal: AbortSignal): Promise<AgentClient> {
  const client = clientFor(invocation);
  if ((await client.remote()) === undefined) return client;
  const status = await client.call('status', {}, { signal });
  if (!status.nodes.some(({ self, liveness }) => !self && liveness === 'up')) return client;
  try {
    if (!findNode(status, invocation.argument(0) ?? '').self) return client;
  } catch {
    return client; // not a member; the command decides what that means
  }
  return reconnectAvoiding(invocation, status.self.aid);
}
