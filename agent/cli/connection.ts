/** How verbs reach the agent: its socket, and starting it where a verb may. */
import { dirname } from 'node:path';
import { type AgentClient, createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { endWords, lastEnd } from '#agent/api/last-end.ts';
import type { Api, OutputOf } from '#agent/platform/contract.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';

/** The socket option of the whole program. */
export const socketOption: OptionSpec = { flags: '--socket <path>', text: `the agent's socket (default: ${SOCKET_PATH})`, env: 'ROBONET_SOCKET' };

const START_MS_MAX = 15_000;
const POLL_MS = 100;

/** The socket a command line means. */
export function socketPath(invocation: Invocation): string {
  return invocation.text('socket') ?? SOCKET_PATH;
}

export function clientFor(invocation: Invocation): AgentClient {
  return createClient(socketPath(invocation));
}

/** Wait until the agent answers; not for one that has ended since and will not be started again. */
export async function answering(client: AgentClient, signal: AbortSignal): Promise<OutputOf<Api['status']>> {
  const deadline = performance.now() + START_MS_MAX;
  for (;;) {
    try {
      return await client.call('status', {}, { signal });
    } catch (error) {
      if (!isFault(error, 'RN-AGENT-001')) throw error;
      const end = lastEnd(dirname(client.path));
      if (end?.retry === 'never') throw new Fault('RN-AGENT-017', `the agent did not come up: ${endWords(end)}`, { cause: error, next: end.next });
      if (performance.now() > deadline) {
        const silence = `the agent has not answered on ${client.path} within ${String(START_MS_MAX / 1_000)} s`;
        if (end === undefined) throw new Fault('RN-AGENT-017', silence, { cause: error });
        throw new Fault('RN-AGENT-017', `${silence}: ${endWords(end)}`, { cause: error, next: end.next });
      }
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** Shell completion must not keep the user waiting. */
export const COMPLETION = { timeoutMs: 500 } as const;

/** Shell completion from the agent; no values if it does not answer. */
export function completer(list: (client: AgentClient) => Promise<readonly string[]>): () => Promise<readonly string[]> {
  return async () => {
    try {
      return await list(createClient(process.env['ROBONET_SOCKET'] ?? SOCKET_PATH));
    } catch (error) {
      if (isFault(error)) return [];
      throw error;
    }
  };
}

export const nodeNames = completer(async (client) => (await client.call('status', {}, COMPLETION)).nodes.map(({ name }) => name));
