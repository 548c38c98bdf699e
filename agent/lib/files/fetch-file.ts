import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import type { AgentClient } from '#agent/api/client.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { freeBuffer } from '#core/node/free-buffer.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { progress, unusable } from './command-support.ts';
import { FILE_LIMITS as LIMITS } from './limits.ts';
import { Retry } from './retry.ts';

/** The disk works during the download, so that the final sync is short. */
const SYNC_BYTES = 32 * 1024 * 1024;

export interface Copy {
  readonly node: string;
  readonly path: string;
  /** `-` is standard output. */
  readonly to: string;
  /** Only its execute bits are kept. */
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
    collectBuffersEarly();
    const tell = progress(context);
    let received = 0;
    for await (const chunk of client.stream('files.download', { node, path, offset: 0, version }, { signal })) {
      received += chunk.length;
      await write(chunk);
      tell(received, size);
    }
    if (received !== size)
      throw new Fault('RN-FILE-003', `${node} sent ${String(received)} bytes of ${path} instead of ${String(size)}`);
  };
  if (to === '-') {
    await download((chunk) => {
      output.passOn('stdout', chunk);
      return output.drained(signal);
    });
    return { to, size };
  }
  const part = `${to}.part-${String(process.pid)}`;
  const file = await open(part, 'wx', 0o600).catch(unusable);
  try {
    // The link authenticates every byte, so the digest is only needed for the JSON document.
    const hash = output.json ? createHash('sha256') : null;
    let unsyncedBytes = 0;
    let syncing: Promise<void> = Promise.resolve();
    await download((chunk) => {
      hash?.update(chunk);
      try {
        writeFileSync(file.fd, chunk);
      } catch (error) {
        unusable(error);
      }
      unsyncedBytes += chunk.length;
      freeBuffer(chunk);
      if (unsyncedBytes < SYNC_BYTES) return;
      unsyncedBytes = 0;
      syncing = syncing.then(() => file.datasync());
      syncing.catch(() => undefined); // reported below
    });
    await syncing.catch(unusable);
    await file.chmod((0o666 | (mode & 0o111)) & ~process.umask());
    await file.sync();
    await rename(part, to).catch(unusable);
    context.output.line(printable(`${to}: ${formatBytes(size)} from ${node}`));
    return { to, size, digest: hash?.digest('hex') };
  } finally {
    await file.close();
    await rm(part, { force: true });
  }
}
