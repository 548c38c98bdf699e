/** `robonet file get` and `put`: whole or not at all, and going on where a link broke. */
import { createHash } from 'node:crypto';
import { type FileHandle, open, rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ActRequest } from '#agent/features/actions/order.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { FILE_LIMITS as LIMITS } from '#agent/features/files/limits.ts';
import { carryOut, preview, sayPlan, showPlan } from '#agent/features/actions/act-command.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';

const RETRY_MS = 500;
/** What a broken link, or one that is not there yet, says. */
const PASSING = ['RN-MESH-021', 'RN-MESH-023'] as const;

/** `attic:/etc/motd`; no node in front of a path alone. */
function placeOf(text = ''): { readonly node: string | null; readonly path: string } {
  const [, node, path] = /^([^/:]+):(\/.*)$/.exec(text) ?? [];
  if (node !== undefined && path !== undefined) return { node, path };
  if (text.startsWith('/')) return { node: null, path: text };
  throw new Fault('RN-CLI-001', `'${text}' is not NODE:/WHOLE/PATH`);
}

export async function getFile(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { node, path } = placeOf(invocation.argument(0));
  if (node === null) throw new Fault('RN-CLI-001', 'from which node? Say NODE:/WHOLE/PATH');
  const typed = invocation.argument(1) ?? '.';
  const to = typed !== '-' && (await stat(typed).catch(() => null))?.isDirectory() === true ? join(typed, basename(path)) : typed;
  if (invocation.flag('dryRun')) {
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
  const hash = createHash('sha256');
  const compared = async (): Promise<string> => {
    const { digest } = await client.call('file-digest', { node, path }, { signal: context.signal, timeoutMs: LIMITS.digestMsMax });
    if (digest !== hash.digest('hex')) throw new Fault('RN-FILE-003', `${path} on ${node} has another checksum than what came`);
    return digest;
  };
  if (to === '-') {
    await fetchPieces(client, { node, path }, context, async (piece) => {
      hash.update(piece);
      context.output.passOn('stdout', piece);
    });
    await compared();
    return EXIT.ok;
  }
  const part = `${to}.part-${String(process.pid)}`;
  const file = await open(part, 'wx', 0o600).catch(unusable);
  try {
    const size = await fetchPieces(client, { node, path }, context, async (piece) => {
      hash.update(piece);
      await file.writeFile(piece);
    });
    const digest = await compared();
    await file.chmod(0o666 & ~process.umask());
    await file.sync();
    await rename(part, to).catch(unusable);
    context.output.document('file', { node, path, to, size, digest });
    context.output.line(printable(`${to}: ${formatBytes(size)} from ${node}`));
    return EXIT.ok;
  } finally {
    await file.close();
    await rm(part, { force: true });
  }
}

/** All of it in order; how long it was. */
async function fetchPieces(
  client: AgentClient,
  file: { readonly node: string; readonly path: string },
  context: VerbContext,
  take: (piece: Uint8Array) => Promise<void>,
): Promise<number> {
  const tell = progress(context);
  let version: string | undefined;
  for (let offset = 0; ;) {
    const answer = await patiently(() => client.call('file-read', { ...file, offset }, { signal: context.signal, timeoutMs: LIMITS.patienceMs }), context);
    if (version !== undefined && answer.version !== version) throw new Fault('RN-FILE-003', `${file.path} on ${file.node} was changed while it was read`);
    version = answer.version;
    const piece = Buffer.from(answer.data, 'base64');
    if (piece.length === 0) return offset;
    await take(piece);
    offset += piece.length;
    tell(offset, answer.size);
  }
}

export async function putFile(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { node, path } = placeOf(invocation.argument(1));
  if (node !== null && invocation.flag('all')) throw new Fault('RN-CLI-001', `on ${node}, or on all nodes? Leave out the one or the other`);
  const on = [...(node === null ? [] : [node]), ...invocation.texts('on')];
  const needs = invocation.texts('needs').join(',');
  if (on.length === 0 && needs === '' && !invocation.flag('all'))
    throw new Fault('RN-CLI-001', 'on which nodes? Say NODE:/WHOLE/PATH, --on NODE, --needs LIST or --all');
  const push = { from: invocation.argument(0) ?? '', path, needs, on, reason: invocation.text('reason') ?? '', dryRun: invocation.flag('dryRun') };
  return pushFile(clientFor(invocation), push, context);
}

/** A file here, and its place on nodes. */
interface Push extends Omit<ActRequest, 'action' | 'words'> {
  readonly from: string;
  readonly path: string;
  /** Between showing it and doing it; rejects where it is to be left. */
  readonly confirm?: () => Promise<void>;
}

/** Shown, brought, and put in its place when the mesh has approved it. */
export async function pushFile(client: AgentClient, { from, path, needs, on, reason, dryRun, confirm }: Push, context: VerbContext): Promise<ExitCode> {
  const file = await open(from, 'r').catch(unusable);
  try {
    const { size, mode, isFile } = await statsOf(file);
    if (!isFile) throw new Fault('RN-FILE-004', `${from} is no file`);
    if (size > LIMITS.fileBytesMax) throw new Fault('RN-FILE-004', `${from} has ${formatBytes(size)}; ${formatBytes(LIMITS.fileBytesMax)} are the most`);
    const digest = await digestOf(file);
    const request = { action: 'put-file', words: [path, digest, mode], needs, on, reason };
    const plan = await preview(client, request, context);
    if (dryRun) return sayPlan(plan, context);
    showPlan(plan, context);
    await confirm?.();
    for (const target of plan.targets) await bring(client, target, { file, digest, size }, context);
    return await carryOut(client, request, plan, context);
  } finally {
    await file.close();
  }
}

/** Bring it there; what is there already is not sent again. */
async function bring(
  client: AgentClient,
  { aid, name }: { readonly aid: string; readonly name: string },
  { file, digest, size }: { readonly file: FileHandle; readonly digest: string; readonly size: number },
  context: VerbContext,
): Promise<void> {
  const tell = progress(context, `${name}: `);
  const send = async (offset: number, data: Uint8Array): Promise<number> => {
    const piece = { node: aid, digest, size, offset, data: Buffer.from(data).toString('base64') };
    return (await patiently(() => client.call('file-bring', piece, { signal: context.signal, timeoutMs: LIMITS.patienceMs }), context)).there;
  };
  const piece = Buffer.allocUnsafe(LIMITS.pieceBytesMax);
  let there = await send(0, new Uint8Array(0));
  while (there < size) {
    const { bytesRead } = await file.read(piece, 0, Math.min(piece.length, size - there), there);
    if (bytesRead === 0) throw new Fault('RN-FILE-003', 'the file here became shorter while it was sent');
    there = await send(there, piece.subarray(0, bytesRead));
    tell(there, size);
  }
}

async function statsOf(file: FileHandle): Promise<{ readonly size: number; readonly mode: string; readonly isFile: boolean }> {
  const stats = await file.stat();
  return { size: stats.size, mode: `0${(stats.mode & 0o755).toString(8).padStart(3, '0')}`, isFile: stats.isFile() };
}

async function digestOf(file: FileHandle): Promise<string> {
  const hash = createHash('sha256');
  for await (const piece of file.createReadStream({ start: 0, autoClose: false })) hash.update(piece as Uint8Array);
  return hash.digest('hex');
}

/** Again where only the link was broken. */
async function patiently<Value>(ask: () => Promise<Value>, { signal }: VerbContext): Promise<Value> {
  const deadline = performance.now() + LIMITS.patienceMs;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (!isFault(error) || !PASSING.some((code) => code === error.code) || signal.aborted) throw error;
      if (performance.now() > deadline) throw new Fault('RN-FILE-003', error.message, { cause: error });
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** A word a second, for people. */
function progress({ output }: VerbContext, before = ''): (done: number, all: number) => void {
  let toldAt = performance.now();
  return (done, all) => {
    if (!output.noteInteractive || performance.now() - toldAt < SECOND) return;
    toldAt = performance.now();
    output.note(`${printable(before)}${formatBytes(done)} of ${formatBytes(all)}`);
  };
}

function unusable(error: unknown): never {
  const path = error instanceof Error && 'path' in error ? `${String(error.path)}: ` : '';
  throw new Fault('RN-FILE-004', `${path}${fileTrouble(error)}`, { cause: error });
}
