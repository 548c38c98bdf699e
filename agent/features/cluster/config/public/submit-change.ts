/** Submits a change from a command, and has it approved. */
import { clientFor } from '#agent/cli/connection.ts';
import { nameOfCaller } from '#agent/features/cluster/approvals/public/signing.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { ChangeInput } from './schemas.ts';
import { TIMEOUT_MS } from './await-change.ts';
import { plannedLines } from './diff-lines.ts';

export type Wanted = Omit<ChangeInput, 'by'>;

/** Returns the input of `config.change`: the wanted edits, with the rollout options, reason and user of the command. */
export async function changeRequestOf(
  invocation: Invocation,
  context: VerbContext,
  wanted: Wanted,
): Promise<ChangeInput> {
  const stages = {
    canary: invocation.text('canary'),
    check: invocation.text('check'),
    soakMs: invocation.number('soak'),
  };
  const staged =
    invocation.flag('staged') || Object.values(stages).some((value) => value !== undefined) ? stages : undefined;
  const by = await nameOfCaller(clientFor(invocation), context);
  return { ...wanted, staged, by, reason: invocation.text('reason') };
}

async function propose(
  invocation: Invocation,
  context: VerbContext,
  wanted: Wanted,
): Promise<OutputOf<Api['config.change']>> {
  const request = await changeRequestOf(invocation, context, wanted);
  return clientFor(invocation).call('config.change', request, { signal: context.signal, timeoutMs: TIMEOUT_MS });
}

/**
 * Validates a change without making it, and returns its version, digest and description. `lines` is empty if nothing
 * would change.
 */
export async function previewChange(
  invocation: Invocation,
  context: VerbContext,
  wanted: Wanted,
): Promise<{ version: number | undefined; digest?: string | undefined; lines: readonly string[] }> {
  const { change, digest } = await propose(invocation, context, { ...wanted, dryRun: true });
  if (change === null) return { version: undefined, lines: [] };
  return { version: change.version, digest, lines: plannedLines(change).map(printable) };
}
