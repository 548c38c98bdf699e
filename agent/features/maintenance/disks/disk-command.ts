/** `store disk`. */
import { mkdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { confirmed } from '#agent/cli/confirm.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runOperation } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { patient, progressLine, rethrowLocal } from '#agent/features/storage/objects/public/transfer.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { allowAgentWrites } from '#agent/service/writable-path.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { STATE_FOLDER_MODE } from '#core/node/disk.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import type { NodeDisks } from './public/schemas.ts';
import { describeLossFully, describeMove } from './describe.ts';
import { describeContents, describeUse, findDisk, refusal, roleOf, usableOn } from './public/use-disk.ts';

const POLL_MS = 1_000;
const CLEAR_LINE = '\r\u001B[K';

export async function disk(invocation: Invocation, context: VerbContext): Promise<number> {
  const typed = invocation.argument(0);
  const modes = (['system', 'resume', 'cancel'] as const).filter((name) => invocation.flag(name));
  const [mode] = modes;
  const isRemote = invocation.text('on') !== undefined;
  const isDevice = typed !== undefined && /^\/dev\/\w+$/.test(typed) && !isFolder(typed);
  if (modes.length > (typed === undefined ? 1 : 0))
    throw new Fault('RN-CLI-001', 'give only one of a disk, --system, --resume and --cancel');
  if (invocation.flag('replace') && typed === undefined && mode !== 'system')
    throw new Fault('RN-CLI-001', '--replace needs a device, a folder or --system');
  if (invocation.flag('erase') && !isDevice) throw new Fault('RN-CLI-001', '--erase needs a device, such as /dev/sda');
  if (isRemote && typed !== undefined && !isDevice)
    throw new Fault('RN-CLI-001', 'with --on, name a device; choose a folder on the node itself');

  if (mode === 'resume' || mode === 'cancel') await control(mode, invocation, context);
  else if (isDevice || (mode === 'system' && isRemote)) await useDevice(typed ?? 'system', invocation, context);
  else if (typed !== undefined) await useFolder(resolve(typed), invocation, context);
  else if (mode === 'system') await useFolder(null, invocation, context);
  if (invocation.flag('dryRun') && (typed ?? mode) !== undefined) return EXIT.ok;
  return show(await list(invocation, context), context);
}

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

const list = (invocation: Invocation, context: VerbContext): Promise<NodeDisks> =>
  clientFor(invocation).call('disks.list', { node: invocation.text('on') }, patient(context));

function show(report: NodeDisks, { output }: VerbContext): number {
  const { node, place, problem, move, disks } = report;
  output.document('store-disk', report);
  output.line(printable(problem ?? `${node} keeps its data on ${place}`));
  if (move !== null) output.line(printable(describeMove(move)));
  for (const loss of report.losses ?? []) output.line(printable(describeLossFully(loss)));
  if (!report.hasImages && problem === null) output.note("Podman's images are not on it.");
  const rows = disks.map((each) => [each.device, each.name, describeContents(each), roleOf(report, each), each.id]);
  const columns = ['DEVICE', 'DISK', 'CONTENTS', 'USE', 'ID'];
  const cells = rows.map((row) => row.map((cell) => printable(cell)));
  if (rows.length > 0) output.line('', ...renderTable(columns, cells, output.palette.dim));
  return problem === null ? EXIT.ok : EXIT.unavailable;
}

async function control(action: 'resume' | 'cancel', invocation: Invocation, context: VerbContext): Promise<void> {
  const { node, move } = await list(invocation, context);
  if (move === null) throw refusal(`${node} is not moving its data`, 'Name the node with --on.');
  const what = `${action} the move of ${node} to ${move.to}`;
  const done = await runOperation(invocation, context, {
    name: 'disks.control',
    input: { action },
    nodes: [node],
    what,
  });
  if (done !== null && action === 'resume') await follow(invocation, context, ({ place }) => place === move.to);
}

async function useDevice(device: string, invocation: Invocation, context: VerbContext): Promise<void> {
  const report = await list(invocation, context);
  const erased = invocation.flag('erase') ? findDisk(report, device) : undefined;
  const input = { disk: device, replace: invocation.flag('replace'), ...(erased && { erase: erased.id }) };
  const what = describeUse(report, input);
  const ask = erased && {
    ask: async (): Promise<void> => {
      // A device's name can pass to another disk, so a script must name the contents.
      if (invocation.flag('yes') && invocation.text('confirm') === undefined && erased.contents.length > 0)
        throw refusal('--yes erases only a blank disk', `To erase this one, add --confirm ${erased.id}.`);
      await confirmed('erase', erased.id, invocation, context);
    },
  };
  const done = await runOperation(invocation, context, {
    name: 'disks.use',
    input,
    nodes: [report.node],
    what,
    ...ask,
  });
  const hasArrived = (now: NodeDisks): boolean =>
    device === 'system' ? now.path === null : now.uuid === usableOn(findDisk(now, device))?.uuid;
  if (done !== null) await follow(invocation, context, hasArrived);
}

async function follow(
  invocation: Invocation,
  context: VerbContext,
  hasArrived: (report: NodeDisks) => boolean,
): Promise<void> {
  const { output, signal } = context;
  output.note('The move goes on if you leave; `robonet status` shows it.');
  for (;;) {
    const report = await list(invocation, context);
    const { move, node } = report;
    if (output.noteInteractive) output.noteRaw(CLEAR_LINE);
    if (move === null && hasArrived(report)) return;
    if (move === null) throw refusal('the move was cancelled', 'Run the command again.');
    if (move.failure !== null)
      throw refusal(describeMove(move), `Remove the cause, and run \`robonet store disk --resume --on ${node}\`.`);
    if (output.noteInteractive) output.noteRaw(printable(describeMove(move)));
    await systemClock.sleep(POLL_MS, { signal });
  }
}

async function useFolder(path: string | null, invocation: Invocation, context: VerbContext): Promise<void> {
  const { output } = context;
  const client = clientFor(invocation);
  const request = { path, replace: invocation.flag('replace') };
  const { from, to, bytes, isWritable } = await client.call('disks.plan', request, patient(context));
  const place = path ?? 'the system disk';
  const what =
    from === null
      ? `continue on ${place}, and copy what it lacks from the other nodes`
      : `move ${formatBytes(bytes)} to ${place}, which restarts this node's apps once`;
  if (invocation.flag('dryRun')) return sayWould(context, from === to && bytes === 0 ? `stay on ${place}` : what);
  if (path !== null) await grantAccess(path, isWritable, context);
  const startedAt = systemClock.mono();
  for await (const { copiedBytes } of client.stream('objects.move', request, patient(context)))
    if (output.noteInteractive)
      output.noteRaw(CLEAR_LINE + progressLine(copiedBytes, bytes, systemClock.mono() - startedAt));
  if (output.noteInteractive) output.noteRaw(CLEAR_LINE);
  if (bytes > 0) output.note(`moved ${formatBytes(bytes)}`);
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
