/** `store disk`. */
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Asking } from '#agent/features/cluster/changes/public/terminal-plan.ts';
import type { Change, Outcome, RunContext } from '#agent/platform/changes/change.ts';
import { mkdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { confirmed } from '#agent/cli/confirm.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { patient, progressLine, rethrowLocal } from '#agent/features/storage/objects/public/transfer.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { allowAgentWrites } from '#agent/service/writable-path.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { STATE_FOLDER_MODE } from '#core/node/disk.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { controlMove, useDisk } from './public/changes.ts';
import type { Device, NodeDisks } from './public/schemas.ts';
import { describeLossFully, describeMove } from './describe.ts';
import { describeContents, findDisk, refusal, roleOf, usableOn } from './public/use-disk.ts';

const POLL_MS = 1_000;
const CLEAR_LINE = '\r\u001B[K';

export async function disk(invocation: Invocation, context: VerbContext): Promise<number> {
  const typed = invocation.argument(0);
  const modes = (['system', 'resume', 'cancel'] as const).filter((name) => invocation.flag(name));
  const [mode] = modes;
  const isRemote = invocation.text('on') !== undefined;
  const isDevice = typed !== undefined && /^\/dev\/\w+$/.test(typed) && !isFolder(typed);
  if (modes.length > (typed === undefined ? 1 : 0))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'give only one of a disk, --system, --resume and --cancel');
  if (invocation.flag('replace') && typed === undefined && mode !== 'system')
    throw new Fault(ERROR_CODE.invalidCommandLine, '--replace needs a disk, a folder or --system');
  if (invocation.flag('erase') && !isDevice)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--erase needs a disk, such as /dev/sda');
  if (isRemote && typed !== undefined && !isDevice)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'with --on, name a disk, such as /dev/sda; choose a folder on the node itself',
    );

  const before = await list(invocation, context);
  if (mode === 'resume' || mode === 'cancel') return control(mode, before, invocation, context);
  if (isDevice || (mode === 'system' && isRemote)) return useDevice(typed ?? 'system', before, invocation, context);
  if (typed !== undefined) return useFolder(resolve(typed), before, invocation, context);
  if (mode === 'system') return useFolder(null, before, invocation, context);
  return show(before, context);
}

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

const list = (invocation: Invocation, context: VerbContext): Promise<NodeDisks> =>
  clientFor(invocation).call('disks.list', { node: invocation.text('on') }, patient(context));

/**
 * Prints the node's disks, and returns the exit code. `known` lists the losses of earlier moves; any other loss makes
 * the command fail.
 */
function show(report: NodeDisks, context: VerbContext, known = report.losses): ExitCode {
  context.output.document('store-disk', report);
  printReport(report, context);
  return exitCodeAfterMove(report, known);
}

function printReport(report: NodeDisks, { output }: VerbContext): void {
  const { node, place, problem, move, disks } = report;
  output.line(printable(problem ?? `${node} keeps its data on ${place}`));
  if (move !== null) output.line(printable(describeMove(move)));
  for (const loss of report.losses ?? []) output.line(printable(describeLossFully(loss)));
  if (!report.hasImages && problem === null) output.note("Podman's images are not on it.");
  const rows = disks.map((each) => [each.device, each.name, describeContents(each), roleOf(report, each), each.id]);
  const columns = ['DEVICE', 'DISK', 'CONTENTS', 'USE', 'ID'];
  const cells = rows.map((row) => row.map((cell) => printable(cell)));
  if (rows.length > 0) output.line('', ...renderTable(columns, cells, output.palette.dim));
}

/**
 * Returns the exit code after a move. Each move adds its own entries to the list of losses, so a list longer than
 * `known` means that this move has lost something.
 */
export function exitCodeAfterMove({ problem, losses = [] }: NodeDisks, known: NodeDisks['losses'] = []): ExitCode {
  if (problem !== null) return EXIT.unavailable;
  return losses.length > known.length ? EXIT.partlyFailed : EXIT.ok;
}

interface Move {
  readonly asks: Asking<unknown>;
  readonly known: NodeDisks['losses'];
  /** Whether a report shows that the move has finished. Undefined if there is nothing to wait for. */
  readonly hasArrived: ((report: NodeDisks) => boolean) | undefined;
}

/**
 * Runs a change that moves the node's data. Unlike the page, the command waits for the move, and then shows the node's
 * disks.
 */
function runMove<Given, Input>(
  change: Change<Given, Input, null, undefined>,
  given: Given,
  { asks, known, hasArrived }: Move,
  invocation: Invocation,
  context: VerbContext,
): Promise<ExitCode> {
  const run = async (resolved: null, runContext: RunContext<Input>): Promise<Outcome<NodeDisks>> => {
    await change.run(resolved, runContext);
    if (hasArrived !== undefined) await follow(invocation, context, hasArrived);
    return { message: '', result: await list(invocation, context) };
  };
  return runChange({ ...change, run }, given, invocation, context, {
    asks,
    document: 'store-disk',
    print: ({ result }) => result && printReport(result, context),
    exitCode: (outcome) => outcome?.result && exitCodeAfterMove(outcome.result, known),
  });
}

function control(
  action: 'resume' | 'cancel',
  { node, move, losses }: NodeDisks,
  invocation: Invocation,
  context: VerbContext,
): Promise<ExitCode> {
  const hasArrived = ({ place }: NodeDisks): boolean => place === move?.to;
  // A move that is resumed may have lost something before it stopped.
  const waiting = action === 'resume' ? { known: [], hasArrived } : { known: losses, hasArrived: undefined };
  const input = { node, action, reason: invocation.text('reason') };
  return runMove(controlMove, input, { asks: 'always', ...waiting }, invocation, context);
}

function useDevice(device: string, report: NodeDisks, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const erased = invocation.flag('erase') ? findDisk(report, device) : undefined;
  const input = {
    node: report.node,
    disk: device,
    replace: invocation.flag('replace'),
    ...(erased && { erase: erased.id }),
    reason: invocation.text('reason'),
  };
  const asks = erased === undefined ? 'always' : (): Promise<void> => confirmErasure(erased, invocation, context);
  const hasArrived = (now: NodeDisks): boolean =>
    device === 'system' ? now.path === null : now.uuid === usableOn(findDisk(now, device))?.uuid;
  return runMove(useDisk, input, { asks, known: report.losses, hasArrived }, invocation, context);
}

/**
 * Asks for confirmation before a disk is erased. A device name can pass to another disk, so a script must give the ID
 * of the contents.
 */
async function confirmErasure({ id, contents }: Device, invocation: Invocation, context: VerbContext): Promise<void> {
  if (invocation.flag('yes') && invocation.text('confirm') === undefined && contents.length > 0)
    throw refusal('--yes erases only a blank disk', `To erase this one, add --confirm ${id}.`);
  await confirmed('erase', id, invocation, context);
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

async function useFolder(
  path: string | null,
  before: NodeDisks,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output } = context;
  const client = clientFor(invocation);
  const request = { path, replace: invocation.flag('replace') };
  const { from, to, bytes, isWritable } = await client.call('disks.plan', request, patient(context));
  const place = path ?? 'the system disk';
  const what =
    from === null
      ? `continue on ${place}, and copy what it lacks from the other nodes`
      : `move ${formatBytes(bytes)} to ${place}, which restarts this node's apps once`;
  const plan = { steps: [from === to && bytes === 0 ? `stay on ${place}` : what] };
  const run = async (): Promise<ExitCode> => {
    if (path !== null) await grantAccess(path, isWritable, context);
    const startedAt = systemClock.mono();
    for await (const { copiedBytes } of client.stream('objects.move', request, patient(context)))
      if (output.noteInteractive)
        output.noteRaw(CLEAR_LINE + progressLine(copiedBytes, bytes, systemClock.mono() - startedAt));
    if (output.noteInteractive) output.noteRaw(CLEAR_LINE);
    if (bytes > 0) output.note(`moved ${formatBytes(bytes)}`);
    // A move that had stopped is continued, with what it has lost so far.
    return show(await list(invocation, context), context, before.move === null ? (before.losses ?? []) : []);
  };
  return runLocalChange({ plan, run }, invocation, context);
}

/**
 * Creates the agent's folder on the disk, and lets the agent write there. The agent has no capabilities, so it cannot
 * create a folder on a disk that belongs to another user.
 */
async function grantAccess(path: string, isWritable: boolean, { output }: VerbContext): Promise<void> {
  try {
    if (!isWritable) mkdirSync(join(path, 'robonet'), { recursive: true, mode: STATE_FOLDER_MODE });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') rethrowLocal(error);
  }
  await allowAgentWrites(path, !isWritable, (text) => output.note(text));
}
