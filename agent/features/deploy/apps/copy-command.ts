/** `robonet app cp`. */
import { statSync, mkdirSync } from 'node:fs';
import { basename, dirname, join, posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { clientFor } from '#agent/cli/connection.ts';
import { rememberFetched } from '#agent/features/deploy/volumes/public/fetched-files.ts';
import { foresee } from '#agent/features/cluster/changes/public/asking.ts';
import { rightToExecute } from '#agent/features/deploy/services/public/rights.ts';
import type { Right } from '#core/errors/lacking-rights.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { printable } from '#core/terminal/table.ts';
import { isFolderArchive, packPath, unpackTo } from '#core/node/local-archive.ts';
import { HAS_WINDOWS_PATHS } from '#core/node/portable-path.ts';
import { checkContainer, findApp, warnIfUpdating } from './find-app.ts';
import { copyFromVolume, locateInVolume } from './copy-from-volume.ts';
import { stoppedContainers } from '#agent/features/deploy/services/public/stopped-containers.ts';
import { isIncremental } from '#agent/features/deploy/volumes/public/fetch-files.ts';
import { onAllNodes } from './all-nodes.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';

/** Matches `CONTAINER:PATH`. On Windows, a single letter before the colon is a drive, not a container. */
const IN_CONTAINER = HAS_WINDOWS_PATHS ? /^([A-Za-z\d][\w.-]+):(.+)$/s : /^([A-Za-z\d][\w.-]*):(.+)$/s;

/** Yields the container's path as a tar archive, or unpacks `body` there. */
type Transfer = (path: string, body?: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

interface Copy {
  readonly target: string;
  /** Performs the copy, and returns the entries that it skipped. */
  readonly run: () => Promise<readonly string[]>;
}

interface Order {
  readonly name: string;
  readonly container: string;
  /** The path in the container, which is part of `from` or `to`. */
  readonly inner: string;
  readonly from: string;
  readonly to: string;
  readonly isDownload: boolean;
  readonly isForAll: boolean;
}

export async function copy(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const [from = '', to = ''] = invocation.arguments.slice(-2);
  const name = invocation.arguments.at(-3);
  const isDownload = IN_CONTAINER.test(from);
  if (isDownload === IN_CONTAINER.test(to))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'one path must be CONTAINER:PATH, and the other on this computer', {
      next: 'Start a local path that contains a colon with ./',
    });
  const [, container = '', inner = ''] = IN_CONTAINER.exec(isDownload ? from : to) ?? [];
  const client = clientFor(invocation);
  const app = await findApp(client, name, context);
  checkContainer(app, container);
  const inVolume = isDownload ? locateInVolume(app, container, inner) : undefined;
  const isStopped = stoppedContainers(app.spec).includes(container);
  if (inVolume !== undefined && (isStopped || isIncremental(inVolume.path, invocation)))
    return copyFromVolume(client, { ...inVolume, app, from: inner, to }, invocation, context);
  if (invocation.flag('skipExisting') || invocation.flag('removeSourceFiles') || (isDownload && /[*?]/.test(inner)))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'a pattern, --skip-existing and --remove-source-files work only for copying out of a volume',
      { next: `Name a path below the place where ${container} mounts a volume, or copy the whole folder.` },
    );
  if (!isDownload) {
    warnIfUpdating(app, context);
    foresee(invocation, rightsToUpload(app.name, container, inner));
  }
  const isForAll = invocation.flag('all');
  const order = { name: app.name, container, inner, from, to, isDownload, isForAll };
  const copyOn = (node: string | undefined): Promise<number | undefined> =>
    copyOnNode(client, order, node, invocation, context);
  return isForAll ? onAllNodes(app, context, copyOn) : copyOn(invocation.text('on'));
}

/** An upload reads its target to learn whether that is a folder, and otherwise uses the folder above. */
function rightsToUpload(name: string, container: string, to: string): readonly Right[] {
  return [to, dirname(to)].flatMap((path) =>
    (['in', 'out'] as const).map((direction) =>
      rightToExecute({ name, container, command: [], archive: { direction, path: posix.resolve('/', path) } }),
    ),
  );
}

async function copyOnNode(
  client: AgentClient,
  { name, container, inner, from, to, isDownload, isForAll }: Order,
  node: string | undefined,
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const { output, signal } = context;
  const where = isForAll ? ` (${node ?? ''})` : '';
  const transfer: Transfer = async function* (path, body) {
    const archive = { direction: body === undefined ? 'out' : 'in', path: posix.resolve('/', path) } as const;
    const input = { name, container, node, command: [], archive };
    let complaint = '';
    for await (const item of client.stream('services.exec', input, { signal, ...(body && { body }) })) {
      if ('code' in item) {
        if (item.code === 0) return;
      } else if (item.stream === 'stdout') yield Buffer.from(item.data, 'base64');
      else complaint += Buffer.from(item.data, 'base64').toString();
    }
    throw new Fault(errors.appFilesNotCopied, `${container}:${path}: ${complaint.trim().replace(/^Error: /, '')}`);
  };
  try {
    const { target, run } = await (isDownload
      ? download(transfer, inner, to, isForAll ? node : undefined, context)
      : upload(transfer, from, inner, context));
    // A copy finds a missing source by itself. With --all, it must do so before the node's folder is created.
    if (isDownload && isForAll) await isFolderArchive(transfer(inner));
    const destination = isDownload ? target : `${container}:${target}`;
    const copyAndReport = async (): Promise<number> => {
      const skipped = await run();
      output.document('app-copy', { name, node, from, to: destination, skipped });
      output.line(printable(`Copied ${from} to ${destination}${where}.`));
      if (skipped.length === 0) return EXIT.ok;
      output.complain(printable(`Skipped links and special files: ${listOf(skipped)}.`));
      return EXIT.partlyFailed;
    };
    const plan = async (): Promise<{ readonly steps: string[] }> => {
      if (isDownload) await isFolderArchive(transfer(inner));
      return { steps: [`copy ${from} to ${destination}${where}`] };
    };
    return await runLocalChange({ plan, run: copyAndReport }, invocation, context);
  } catch (error) {
    throw isFault(error)
      ? error
      : new Fault(errors.appFilesNotCopied, `cannot copy ${from} to ${to}: ${fileTrouble(error)}`);
  }
}

/**
 * Prepares a copy from a container to this computer. If `node` is given, the copy goes into a subfolder of `to` with
 * the node's name.
 */
async function download(
  transfer: Transfer,
  from: string,
  to: string,
  node: string | undefined,
  context: VerbContext,
): Promise<Copy> {
  if (posix.resolve('/', from) === '/') throw new Error('name a file or folder below /');
  const isInto =
    node !== undefined || to.endsWith('/') || statSync(to, { throwIfNoEntry: false })?.isDirectory() === true;
  const target = isInto ? join(to, node ?? '', basename(from)) : to;
  // This throws for a missing folder, also in a dry run.
  statSync(dirname(node === undefined ? target : to));
  const run = async (): Promise<readonly string[]> => {
    if (node !== undefined) mkdirSync(dirname(target), { recursive: true });
    const written: string[] = [];
    const archive = withProgress(transfer(from), context, { bytes: 0 });
    const skipped = await unpackTo(target, archive, 1, (path) => written.push(path));
    rememberFetched(context.env, written);
    return skipped;
  };
  return { target, run };
}

async function upload(transfer: Transfer, from: string, to: string, context: VerbContext): Promise<Copy> {
  statSync(from);
  const isInto = await isFolderArchive(transfer(to)).catch(async (error: unknown) => {
    if (
      !isFault(error, ERROR_CODE.appFilesNotCopied) ||
      to.endsWith('/') ||
      !(await isFolderArchive(transfer(dirname(to))))
    )
      throw error;
    return false;
  });
  const target = posix.resolve('/', to, isInto ? basename(from) : '');
  // A mount point cannot be replaced, so a folder's contents are unpacked inside it.
  const [folder, name] = isInto ? [to, basename(from)] : [dirname(target), basename(target)];
  const run = async (): Promise<readonly string[]> => {
    await buffer(transfer(folder, withProgress(packPath(from, name), context, { bytes: 0 })));
    return [];
  };
  return { target, run };
}
