/** `backup run` to a remote target without its schedule's settings. A node runs it if one can. */
import { resultOf, startOperation } from '#agent/features/cluster/operations/public/client.ts';
import { signerOf, waitFor } from '#agent/features/cluster/operations/public/command.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { faultFromReport, ignoreFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type BackupContext, type BackupInput, checkUsable } from '../worker/backup-job.ts';
import { reportPart, singleRun } from '../public/backup-kinds.ts';
import type { RunReport } from '../run/run-report.ts';
import { addressOf } from '../storage/address.ts';
import { isTargetFault } from '../storage/errors.ts';

/**
 * The error codes after which this computer tries the backup itself: the node may not use the credentials, has no
 * rclone, or lost its process.
 */
const OF_THE_NODE: readonly string[] = [
  ERROR_CODE.operatorNotPermitted,
  ERROR_CODE.rcloneUnavailable,
  ERROR_CODE.backupFailed,
];

/**
 * Has a node run the backup once, and returns its report. Undefined if this computer must run the backup. Null if the
 * run succeeded but its report was lost.
 */
export async function backUpOnNode(
  input: BackupInput,
  here: BackupContext,
  context: VerbContext,
): Promise<RunReport | null | undefined> {
  const started = await start(input, here, context).catch(ignoreFault);
  context.signal.throwIfAborted();
  if (started === undefined) return undefined;
  const parts: string[] = [];
  let expected = Infinity;
  const onData = (data: unknown): void => {
    const { index, count, text } = reportPart.parse(data);
    if (index === 0) parts.length = 0;
    parts.push(text);
    expected = count;
  };
  const ended = await waitFor(here.client, started, context, { onData });
  if (parts.length === expected) return JSON.parse(parts.join('')) as RunReport;
  const fault = ended.error && faultFromReport(ended.error);
  if (fault !== null && (isTargetFault(fault) || OF_THE_NODE.includes(fault.code))) {
    context.output.note(
      printable(`${ended.nodeName} cannot run this backup (${fault.message}); trying from this computer`),
    );
    return undefined;
  }
  resultOf(ended);
  return null;
}

/**
 * Starts the backup as an operation on the node. Undefined if only this computer can run it: an rclone remote may name
 * local folders, and SFTP without credentials uses the local SSH key.
 */
async function start(
  input: BackupInput,
  here: BackupContext,
  context: VerbContext,
): Promise<OperationView | undefined> {
  const { client, bytesPerSecond } = here;
  const address = addressOf(input.target);
  if (address === undefined || !['s3', 'sftp'].includes(address.kind) || input.isScheduled) return undefined;
  const target = address.text;
  // Wrong credentials must not get into the recovery file.
  const toKeep = await checkUsable(input, here);
  const plain = toKeep[target];
  if (plain === undefined) return undefined;
  await here.beforeCopy?.(toKeep);
  const { aid: node } = (await client.call('status', {})).self;
  const readers = await client.call('secrets.readers', { name: 'backup', nodes: [node] });
  const { keep, include, excludes, verifiesAll, allowsShrink } = input;
  const settings = { keep, include, excludes, verifiesAll, allowsShrink, bytesPerSecond };
  const order = { ...settings, node, target, credentials: seal(target, plain, readers) };
  return startOperation(client, singleRun, order, {}, await signerOf(client, context));
}
