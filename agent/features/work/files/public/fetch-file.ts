import { createHash } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { freeBuffer } from '#core/node/free-buffer.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { progress } from './command-support.ts';
import { FILE_LIMITS as LIMITS } from './limits.ts';
import { writeLocalFile } from './local-file.ts';
import { Retry } from './retry.ts';

export interface Copy {
  readonly node: string;
  readonly path: string;
  /** The local destination path; `-` is standard output. */
  readonly to: string;
  /** The source file's mode. A newly created local file takes its execute bits from this mode. */
  readonly mode?: number;
}

export interface Saved {
  readonly to: string;
  readonly size: number;
  readonly digest?: string | undefined;
}

export async function fetchFile(client: AgentClient, copy: Copy, context: VerbContext): Promise<ExitCode> {
  const saved = await save(client, copy, context);
  if (copy.to !== '-') context.output.document('file', { node: copy.node, path: copy.path, ...saved });
  return EXIT.ok;
}

export async function save(
  client: AgentClient,
  { node, path, to, mode = 0 }: Copy,
  context: VerbContext,
): Promise<Saved> {
  const { output, signal } = context;
  const { size, version } = await new Retry().run(
    () => client.call('files.stat', { node, path }, { signal, timeoutMs: LIMITS.patienceMs }),
    signal,
  );
  const download = async (write: (chunk: Uint8Array) => Promise<void> | void): Promise<void> => {
    tuneHeapForTransfers();
    const tell = progress(context);
    let received = 0;
    for await (const chunk of client.stream('files.download', { node, path, offset: 0, version }, { signal })) {
      received += chunk.length;
      await write(chunk);
      tell(received, size);
    }
    if (received !== size)
      throw new Fault(
        ERROR_CODE.fileTransferFailed,
        `${node} sent ${String(received)} bytes of ${path} instead of ${String(size)}`,
      );
  };
  if (to === '-') {
    let hasWritten = false;
    await download((chunk) => {
      hasWritten = true;
      output.passOn('stdout', chunk);
      return output.drained(signal);
    }).catch((error: unknown) => {
      const isCutOff = hasWritten && isFault(error, ERROR_CODE.fileTransferFailed);
      throw isCutOff
        ? new Fault(ERROR_CODE.fileTransferFailed, error.message, { effect: 'The output is incomplete.' })
        : error;
    });
    return { to, size };
  }
  // The link authenticates every byte, so the digest is only needed for the JSON document.
  const hash = output.json ? createHash('sha256') : null;
  await writeLocalFile({ path: to, mode, signal }, (write) =>
    download((chunk) => {
      hash?.update(chunk);
      write(chunk);
      freeBuffer(chunk);
    }),
  );
  output.line(printable(`${to}: ${formatBytes(size)} from ${node}`));
  return { to, size, digest: hash?.digest('hex') };
}
