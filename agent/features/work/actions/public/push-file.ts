import { singleQuoted } from '#core/terminal/quoting.ts';
import { type FileHandle, open } from 'node:fs/promises';
import { basename, posix } from 'node:path';
import type { ActRequest } from './request.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { progress, unusable } from '#agent/features/work/files/public/command-support.ts';
import { FILE_LIMITS as LIMITS } from '#agent/features/work/files/public/limits.ts';
import { Retry } from '#agent/features/work/files/public/retry.ts';
import { carryOut, preview, sayPlan, showPlan } from './run-action.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { digestOf, modeText } from './bundle.ts';

const BUFFER_BYTES = 1024 * 1024;

/** A local file and its destination on nodes. */
export interface Push extends Omit<ActRequest, 'action' | 'words' | 'dryRun'> {
  readonly from: string;
  readonly path: string;
  /** How the node unpacks a bundle: `files` or `folder:NAME` (placing.ts). Undefined for a single file. */
  readonly unpack?: string;
}

interface PlannedPush {
  readonly plan: Awaited<ReturnType<typeof preview>>;
  readonly words: readonly string[];
  /** Uploads the file, and installs it once the mesh has approved. */
  readonly send: () => Promise<ExitCode>;
}

/**
 * Previews, uploads and installs a file for `robonet do`. `confirm` is called between the preview and the upload, and
 * rejects to cancel.
 */
export function pushFile(
  client: AgentClient,
  { dryRun, confirm, ...push }: Push & { readonly dryRun: boolean; readonly confirm: () => Promise<void> },
  context: VerbContext,
): Promise<ExitCode> {
  return withPlannedPush(client, push, context, async ({ plan, send }) => {
    if (dryRun) return sayPlan(plan, context);
    showPlan(plan, context);
    await confirm();
    return send();
  });
}

/** Previews the copy of a file to nodes and passes the plan to `use`. The file stays open until `use` has ended. */
export async function withPlannedPush<Result>(
  client: AgentClient,
  { from, path, needs, on, reason, unpack }: Push,
  context: VerbContext,
  use: (planned: PlannedPush) => Promise<Result>,
): Promise<Result> {
  const file = await open(from, 'r').catch(unusable);
  try {
    const { size, mode, isFile } = await statsOf(file);
    if (!isFile) throw new Fault(ERROR_CODE.localFileInaccessible, `${from} is not a regular file`);
    if (size > LIMITS.fileBytesMax)
      throw new Fault(
        ERROR_CODE.localFileInaccessible,
        `${from} is ${formatBytes(size)}; the limit is ${formatBytes(LIMITS.fileBytesMax)}`,
      );
    const digest = await digestOf(file.createReadStream({ start: 0, autoClose: false }));
    const requestFor = (target: string): Omit<ActRequest, 'dryRun'> => ({
      action: 'put-file',
      words: [target, digest, unpack ?? mode],
      needs,
      on,
      reason,
    });
    const inside = posix.join(path, basename(from));
    let request = requestFor(unpack === undefined && path.endsWith('/') ? inside : path);
    const plan = await preview(client, request, context)
      .catch((error: unknown) => {
        // Agents use this text to report that the target is a folder.
        if (!isFault(error, ERROR_CODE.commandUnsupportedByNode) || !error.message.includes(`${path} is no file`))
          throw error;
        request = requestFor(inside);
        return preview(client, request, context);
      })
      .catch(rethrowWithNextStep);
    const send = async (): Promise<ExitCode> => {
      for (const target of plan.targets) await bring(client, target, { file, digest, size }, context);
      return carryOut(client, request, plan, context);
    };
    return await use({ plan, words: request.words, send });
  } finally {
    await file.close();
  }
}

/**
 * Rethrows RN-ACT-001 with a next step that fits a wrong target path. The code's general advice, to select other nodes,
 * does not.
 */
function rethrowWithNextStep(error: unknown): never {
  if (!isFault(error, ERROR_CODE.commandUnsupportedByNode)) throw error;
  const [, node, folder] = /(\S+): there is no folder ([^;]+)/.exec(error.message) ?? [];
  let { next } = error;
  if (node !== undefined && folder !== undefined)
    next = `Create it with \`robonet run --on ${node} --user root -- mkdir -p ${singleQuoted(folder)}\`.`;
  else if (error.message.includes('the real path is')) next = 'Use the real path in the target.';
  else if (/ is (?:no file|not a folder|not an absolute path)/.test(error.message))
    next = 'Choose another target path.';
  throw new Fault(ERROR_CODE.commandUnsupportedByNode, error.message, { next, cause: error });
}

/** Uploads the file, skipping the bytes the node already has. */
async function bring(
  client: AgentClient,
  { aid, name }: { readonly aid: string; readonly name: string },
  { file, digest, size }: { readonly file: FileHandle; readonly digest: string; readonly size: number },
  context: VerbContext,
): Promise<void> {
  const tell = progress(context, `${name}: `);
  const { signal } = context;
  const retry = new Retry();
  async function* chunksFrom(start: number): AsyncGenerator<Uint8Array> {
    for (let offset = start; offset < size;) {
      const { buffer, bytesRead } = await file.read({
        buffer: Buffer.allocUnsafe(Math.min(BUFFER_BYTES, size - offset)),
        position: offset,
      });
      if (bytesRead === 0)
        throw new Fault(ERROR_CODE.fileTransferFailed, 'the local file was truncated during the upload');
      yield buffer.subarray(0, bytesRead);
      offset += bytesRead;
      retry.progressed();
      tell(offset, size);
    }
  }
  const sendRest = async (): Promise<number> => {
    const target = { node: aid, digest, size };
    const { there: offset } = await client.call(
      'file-bring',
      { ...target, offset: 0, data: '' },
      { signal, timeoutMs: LIMITS.patienceMs },
    );
    return offset === size
      ? size
      : (await client.call('files.upload', { ...target, offset }, { signal, body: chunksFrom(offset) })).length;
  };
  while ((await retry.run(sendRest, signal)) < size);
}

async function statsOf(
  file: FileHandle,
): Promise<{ readonly size: number; readonly mode: string; readonly isFile: boolean }> {
  const stats = await file.stat();
  return { size: stats.size, mode: modeText(stats.mode), isFile: stats.isFile() };
}
