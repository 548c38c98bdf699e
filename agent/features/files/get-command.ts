/** `robonet file get`: writes the whole file or nothing. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { open, rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { placeOf, progress, unusable } from './command-support.ts';
import { FILE_LIMITS as LIMITS } from './limits.ts';
import { Retry } from './retry.ts';

export async function getFile(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { node, path } = placeOf(invocation.argument(0));
  if (node === null) throw new Fault('RN-CLI-001', 'from which node? Say NODE:/WHOLE/PATH');
  const typed = invocation.argument(1) ?? '.';
  const to = typed !== '-' && (await stat(typed).catch(() => null))?.isDirectory() === true ? join(typed, basename(path)) : typed;
  if (invocation.flag('dryRun')) {
    await clientFor(invocation).call('files.stat', { node, path }, { signal: context.signal });
    sayWould(context, `fetch ${path} from ${node} into ${to}`);
    return EXIT.ok;
  }
  return fetchFile(clientFor(invocation), { node, path, to }, context);
}

/** Into the file `to`; `-` is standard output. */
export async function fetchFile(
  client: AgentClient,
  { node, path, to }: Readonly<Record<'node' | 'path' | 'to', string>>,
  context: VerbContext,
): Promise<ExitCode> {
  const { output, signal } = context;
  const { size, version } = await new Retry().run(() => client.call('files.stat', { node, path }, { signal, timeoutMs: LIMITS.patienceMs }), signal);
  const download = async (write: (chunk: Uint8Array) => Promise<void> | void): Promise<void> => {
    collectBuffersEarly();
    const tell = progress(context);
    let received = 0;
    for await (const chunk of client.stream('files.download', { node, path, offset: 0, version }, { signal })) {
      await write(chunk);
      received += chunk.length;
      tell(received, size);
    }
    if (received !== size) throw new Fault('RN-FILE-003', `${node} sent ${String(received)} bytes of ${path} instead of ${String(size)}`);
  };
  if (to === '-') {
    await download((chunk) => {
      output.passOn('stdout', chunk);
      return output.drained(signal);
    });
    return EXIT.ok;
  }
  const part = `${to}.part-${String(process.pid)}`;
  const file = await open(part, 'wx', 0o600).catch(unusable);
  try {
    // The link authenticates every byte, so the digest is only needed for the JSON document.
    const hash = output.json ? createHash('sha256') : null;
    await download((chunk) => {
      hash?.update(chunk);
      try {
        writeFileSync(file.fd, chunk);
      } catch (error) {
        unusable(error);
      }
    });
    await file.chmod(0o666 & ~process.umask());
    await file.sync();
    await rename(part, to).catch(unusable);
    context.output.document('file', { node, path, to, size, digest: hash?.digest('hex') });
    context.output.line(printable(`${to}: ${formatBytes(size)} from ${node}`));
    return EXIT.ok;
  } finally {
    await file.close();
    await rm(part, { force: true });
  }
}
