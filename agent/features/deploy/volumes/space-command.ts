/** `volume limit` and `volume prune`. */
import type { AgentClient } from '#agent/api/client.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { parseBytes } from '#core/terminal/size.ts';
import * as changes from './public/space-changes.ts';

function parseLimit(text: string): number | null {
  if (text === 'none') return null;
  const size = parseBytes(text);
  if ('problem' in size) throw new Fault(ERROR_CODE.invalidCommandLine, `${size.problem}, or none`);
  return size.value;
}

export function setLimit(invocation: Invocation, context: VerbContext): Promise<number> {
  const bytes = parseLimit(invocation.argument(1) ?? '');
  const input = { volume: invocation.argument(0) ?? '', bytes, reason: invocation.text('reason') };
  return runChange(changes.setLimit, input, invocation, context, { document: 'volume-limit' });
}

export function prune(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const volume = invocation.argument(0) ?? '';
  const path = invocation.text('file');
  if (path === undefined) output.note('Comparing the snapshots.');
  // Only a new snapshot shows the latest deletions. A full disk is pruned without one.
  const takeSnapshot = async (client: AgentClient): Promise<void> => {
    await client.call('volumes.checkpoint', { volume }, { signal, timeoutMs: 0 }).catch(ignoreFault);
  };
  return runChange(changes.pruneSnapshots, { volume, path, reason: invocation.text('reason') }, invocation, context, {
    asks: 'always',
    document: 'volume-prune',
    ...(path === undefined && { prepare: takeSnapshot }),
  });
}
