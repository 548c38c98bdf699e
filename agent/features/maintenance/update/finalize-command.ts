/** `robonet update --finalize`: raises the mesh version. */
import { clientFor } from '#agent/cli/connection.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

export async function finalizeUpgrade(invocation: Invocation, context: VerbContext): Promise<undefined> {
  if (invocation.text('file') !== undefined || invocation.flag('everywhere') || invocation.flag('rollback'))
    throw new Fault('RN-CLI-001', '--finalize is a separate step: update the nodes first');
  const dryRun = invocation.flag('dryRun');
  const { from, to } = await clientFor(invocation).call('update.finalize', { dryRun }, { signal: context.signal });
  const current = `the mesh is at version ${from} already`;
  if (dryRun)
    return sayWould(
      context,
      from === to
        ? `do nothing: ${current}`
        : `raise the mesh from version ${from} to ${to}, which ends the rollback window`,
    );
  context.output.document('update-finalize', { from, to });
  context.output.line(
    from === to
      ? `nothing to do: ${current}.`
      : `The mesh is at version ${to}; releases for version ${from} can no longer be installed.`,
  );
  return undefined;
}
