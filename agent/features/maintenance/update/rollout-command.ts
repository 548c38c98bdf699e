/** `robonet update start`, `status`, `cancel`, `follow`, `--everywhere` and `--finalize`. */
import type { Outcome } from '#agent/platform/changes/change.ts';
import { createReadStream, statSync } from 'node:fs';
import { RELEASES_PREFIX } from '#agent/features/storage/objects/public/releases.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { printable } from '#core/terminal/table.ts';
import { finalizeMesh, startAndFollow } from './changes.ts';
import { cancelUpdate, followChannel } from './public/schedule-changes.ts';
import { pushEverywhere } from './everywhere-change.ts';
import { RELEASE_BYTES_MAX } from './public/limits.ts';
import { ARCHIVE_NAME } from './public/manifest.ts';
import type { Source, UpdateStatus } from './public/schemas.ts';
import { checkArchive } from './rollout/archive.ts';
import { statusLines } from './status-lines.ts';

const UPLOADED = RELEASES_PREFIX + ARCHIVE_NAME;
const UPLOADED_BESIDE = UPLOADED.replace('.tar', '-2.tar');
const SHOWING_STATUS = { asks: 'always', document: 'update-status' } as const;

function printStatus({ result }: Outcome<UpdateStatus>, { output }: VerbContext): void {
  if (result !== undefined) output.line(...statusLines(result).map(printable));
}

export async function showStatus(invocation: Invocation, { output, signal }: VerbContext): Promise<ExitCode> {
  const status = await clientFor(invocation).call('update.status', {}, { signal });
  output.document('update-status', status);
  output.line(...statusLines(status).map((line) => printable(line)));
  return EXIT.ok;
}

export async function startRollout(invocation: Invocation, context: VerbContext): Promise<number> {
  const start = (source: Source | undefined): Promise<ExitCode> =>
    runChange(startAndFollow, { source, reason: invocation.text('reason') }, invocation, context, SHOWING_STATUS);
  const { upload, source } = sourceOf(invocation.argument(0));
  if (upload === undefined) return start(source);
  const client = clientFor(invocation);
  await client.checkRole('update.start', context.signal);
  await checkArchive(createReadStream(upload), upload);
  const plan = { steps: [`store ${upload} in the mesh, verify it and install it`] };
  return runLocalChange({ plan, run: async () => start(await store(client, upload, context)) }, invocation, context);
}

export function cancelRollout(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return runChange(cancelUpdate, { reason: invocation.text('reason') }, invocation, context, {
    ...SHOWING_STATUS,
    print: printStatus,
  });
}

export function followReleases(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const input = {
    isOff: invocation.flag('off'),
    url: invocation.argument(0),
    cron: invocation.flag('reportOnly') ? null : invocation.text('cron'),
    timezone: systemTimeZone(),
    reason: invocation.text('reason'),
  };
  return runChange(followChannel, input, invocation, context, { ...SHOWING_STATUS, print: printStatus });
}

export function updateEverywhere(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return runChange(pushEverywhere, {}, invocation, context, { document: 'update-everywhere' });
}

export function finalizeUpgrade(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  if (invocation.text('file') !== undefined || invocation.flag('everywhere') || invocation.flag('rollback'))
    throw new Fault(ERROR_CODE.invalidCommandLine, '--finalize is a separate step: update the nodes first');
  return runChange(finalizeMesh, {}, invocation, context, { document: 'update-finalize' });
}

function sourceOf(word: string | undefined): { readonly source?: Source; readonly upload?: string } {
  if (word === undefined) return {};
  if (word.includes('://')) return { source: { url: word } };
  const local = statSync(word, { throwIfNoEntry: false });
  if (local?.isFile() === true && local.size <= RELEASE_BYTES_MAX) return { upload: word };
  if (local === undefined && word.startsWith(RELEASES_PREFIX)) return { source: { file: word } };
  throw new Fault(ERROR_CODE.invalidCommandLine, `${word} is neither an address nor a release's archive`, {
    next: `Give an address that begins with https:// or http://, or the file ${ARCHIVE_NAME}.`,
  });
}

/**
 * Uploads a release's archive to the file store. The update may yet be refused or declined, so the upload never
 * replaces the file that the current rollout still needs.
 */
async function store(client: AgentClient, path: string, { output, signal }: VerbContext): Promise<Source> {
  const { rollout } = await client.call('update.status', {}, { signal });
  const isInUse = rollout !== null && 'file' in rollout.source && rollout.source.file === UPLOADED;
  const name = isInUse ? UPLOADED_BESIDE : UPLOADED;
  output.note(`Storing it as ${name} …`);
  await client.call('objects.put', { name, acceptRisk: true }, { signal, timeoutMs: 0, body: createReadStream(path) });
  return { file: name };
}
