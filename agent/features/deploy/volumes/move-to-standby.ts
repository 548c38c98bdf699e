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
  const [view] = await client.call('volumes.list', { volume }, { signal });
  for (const { node: to } of view?.copies.filter(({ isOnline, isDamaged }) => isOnline && isDamaged !== true) ?? []) {
    output.note(printable(`Moving ${volume} with its volumes to ${to}.`));
    try {
      await client.call('volumes.move', { volume, to }, { signal, timeoutMs: 0 });
      return;
    } catch (error) {
      if (!isFault(error) || signal.aborted) throw error;
      output.complain(printable(`${volume} did not move: ${error.message}.`));
    }
  }
}
