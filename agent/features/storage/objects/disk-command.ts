/** `store disk` and `store rebuild`. */
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { allowAgentWrites } from '#agent/service/writable-path.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { STATE_FOLDER_MODE } from '#core/node/disk.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { patient, progressLine, rethrowLocal } from './public/transfer.ts';

export async function disk(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0);
  const isSystem = invocation.flag('system');
  if (isSystem && typed !== undefined) throw new Fault('RN-CLI-001', 'name a folder or --system, not both');
  if (!isSystem && typed === undefined && invocation.flag('replace'))
    throw new Fault('RN-CLI-001', '--replace needs a folder or --system');
  if (isSystem || typed !== undefined) {
    const request = { path: typed === undefined ? null : resolve(typed), replace: invocation.flag('replace') };
    const { from, to, bytes, isWritable } = await client.call('objects.plan-move', request, patient(context));
    const what =
      from === null
        ? `continue in ${to}, and copy what it lacks from the other nodes`
        : `move ${formatBytes(bytes)} from ${from} to ${to}`;
    if (invocation.flag('dryRun')) return sayWould(context, from === to ? `leave the store in ${to}` : what) ?? EXIT.ok;
    if (request.path !== null) await grantAccess(request.path, isWritable, context);
    const { output } = context;
    const startedAt = systemClock.mono();
    for await (const { copiedBytes } of client.stream('objects.move', request, patient(context)))
      if (output.noteInteractive)
        output.noteRaw(`\r\u001B[K${progressLine(copiedBytes, bytes, systemClock.mono() - startedAt)}`);
    if (output.noteInteractive) output.noteRaw('\r\u001B[K');
    if (from !== null && from !== to && bytes > 0) output.note(`moved ${formatBytes(bytes)}`);
    if (from !== null && from !== to)
      output.note('If this node already has a volume or a copy of one, its volumes stay on the earlier disk.');
  }
  const status = await client.call('objects.disk', {});
  context.output.document('store-disk', status);
  const place = status.path ?? 'the system disk';
  context.output.line(printable(status.problem ?? `this node keeps its part of the store on ${place}`));
  return status.problem === null ? EXIT.ok : EXIT.unavailable;
}

/** The agent has no capabilities, so it cannot create a folder on a disk that belongs to another user. */
async function grantAccess(path: string, isWritable: boolean, { output }: VerbContext): Promise<void> {
  try {
    if (!isWritable) mkdirSync(join(path, 'robonet'), { recursive: true, mode: STATE_FOLDER_MODE });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') rethrowLocal(error);
  }
  await allowAgentWrites(path, !isWritable, (text) => output.note(text));
}

export async function rebuild(invocation: Invocation, context: VerbContext): Promise<number> {
  const acceptLoss = invocation.flag('acceptLoss');
  const dryRun = invocation.flag('dryRun');
  const result = await clientFor(invocation).call(
    'objects.rebuild',
    { acceptLoss: acceptLoss && !dryRun },
    patient(context),
  );
  const { complete, waitingFor, objects } = result;
  if (dryRun)
    return (
      sayWould(
        context,
        complete || !acceptLoss ? 'change nothing' : `declare the index complete with ${objects} objects`,
      ) ?? EXIT.ok
    );
  context.output.document('store-rebuild', result);
  const cause = waitingFor.length > 0 ? `it waits for ${waitingFor.join(', ')}` : 'no node has a complete copy';
  context.output.line(
    printable(
      complete
        ? `the index is complete, with ${objects} objects`
        : `the index is incomplete, with ${objects} objects so far: ${cause}`,
    ),
  );
  if (!complete) context.output.note('to continue with these objects only, add --accept-loss; no data is deleted');
  return complete ? EXIT.ok : EXIT.tryAgain;
}
