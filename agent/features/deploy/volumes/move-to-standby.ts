/** For `robonet leave`, which then names the volumes that did not move. */
import { localClient } from '#agent/cli/connection.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

export async function moveToStandby(
  invocation: Invocation,
  volume: string,
  { output, signal }: VerbContext,
): Promise<void> {
  const client = localClient(invocation);
  const warn = (error: unknown): null => {
    if (!isFault(error) || signal.aborted) throw error;
    output.complain(printable(`${volume} did not move: ${error.message}.`));
    return null;
  };
  const [view] = (await client.call('volumes.list', { volume }, { signal }).catch(warn)) ?? [];
  for (const { node: to } of view?.copies.filter(({ isOnline, isDamaged }) => isOnline && isDamaged !== true) ?? []) {
    output.note(printable(`Moving ${volume} with its volumes to ${to}.`));
    const moved = await client.call('volumes.move', { volume, to }, { signal, timeoutMs: 0 }).catch(warn);
    if (moved !== null) return;
  }
}
