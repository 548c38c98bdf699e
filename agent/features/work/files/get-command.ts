/** `robonet file get`: writes each file whole or not at all. */
import { lstat, mkdir, realpath, stat } from 'node:fs/promises';
import { join, posix, sep } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type Copy, type Saved, fetchFile, save } from './public/fetch-file.ts';
import { placeOf, unusable } from './public/command-support.ts';
import { FILE_LIMITS as LIMITS } from './public/limits.ts';
import { notRegular } from './public/local-file.ts';
import { type Entry, matches } from './listing.ts';
import { Retry } from './public/retry.ts';

const WILDCARD = /[*?][^/]*$/;

export async function getFile(invocation: Invocation, context: VerbContext): Promise<number> {
  const { node, path } = placeOf(invocation.argument(0));
  if (node === null) throw new Fault(ERROR_CODE.invalidCommandLine, 'no source node: use NODE:/ABSOLUTE/PATH');
  const { output, signal } = context;
  const client = clientFor(invocation);
  const typed = invocation.argument(1) ?? '.';
  const recursive = invocation.flag('recursive');
  const listed = await list(client, { node, path, recursive }, signal).catch((error: unknown) => {
    throw isFault(error, ERROR_CODE.fileNotServed) ? notServed(node, error.message) : error;
  });
  const skipped = listed.flatMap(({ kind, detail }) => (kind === 'skipped' ? [detail] : []));
  const entries = listed.filter(({ kind }) => kind !== 'skipped');
  const [first] = entries;
  if (first === undefined) throw notServed(node, `${node}: ${skipped[0] ?? `no file matches ${path}`}`);
  const targetOf = await targets(typed, entries);
  for (const why of skipped) output.note(printable(`skipped: ${why}`));
  const into = entries.length === 1 ? targetOf(first) : `${typed} (${String(entries.length)} files and folders)`;
  const copyOf = (entry: Entry): Copy => ({ node, path: entry.detail, to: targetOf(entry), mode: entry.mode });
  const run = async (): Promise<ExitCode> => {
    if (!recursive && !WILDCARD.test(path)) return fetchFile(client, copyOf(first), context);
    const files: Saved[] = [];
    for (const entry of entries) {
      try {
        if (entry.kind === 'folder') await mkdir(targetOf(entry), { recursive: true }).catch(unusable);
        else files.push(await save(client, copyOf(entry), context));
      } catch (error) {
        if (!isFault(error, ERROR_CODE.fileNotServed) && !isFault(error, ERROR_CODE.fileTransferFailed)) throw error;
        skipped.push(error.message);
        output.note(printable(`skipped: ${error.message}`));
      }
    }
    if (typed !== '-') output.document('files', { node, path, files, skipped });
    return skipped.length === 0 ? EXIT.ok : EXIT.partlyFailed;
  };
  const plan = { steps: [`fetch ${path} from ${node} into ${into}`] };
  return runLocalChange({ method: 'files.download', plan, run }, invocation, context);
}

/**
 * Returns the error for a path that the node does not serve. A listing reports its causes only as text, so the next
 * step is chosen by matching `message`.
 */
function notServed(node: string, message: string): Fault {
  let next = `Check the path on ${node}.`;
  if (/ is not world-(?:readable|accessible)$/.test(message))
    next = `Make it world-readable on ${node}: chmod o+r on the file, o+rx on its folders.`;
  else if (message.endsWith('add -r to copy it')) next = 'Add -r.';
  return new Fault(ERROR_CODE.fileNotServed, message, { next });
}

async function list(
  client: AgentClient,
  input: { node: string; path: string; recursive: boolean },
  signal: AbortSignal,
): Promise<readonly Entry[]> {
  const { node, path, recursive } = input;
  const pattern = posix.basename(path);
  const entries: Entry[] = [];
  try {
    for await (const entry of client.stream('files.list', input, { signal })) entries.push(entry);
  } catch (error) {
    if (recursive || WILDCARD.test(path) || isFault(error, ERROR_CODE.fileNotServed) || signal.aborted) throw error;
    // A single file needs no list, and this call waits for a link that is down.
    await new Retry().run(
      () => client.call('files.stat', { node, path }, { signal, timeoutMs: LIMITS.patienceMs }),
      signal,
    );
    return [{ name: pattern, kind: 'file', detail: path, mode: 0o666 }];
  }
  // The remote node chooses these names, so a name that could lead to other files on this computer is refused.
  for (const { name } of entries) {
    const parts = name.split('/');
    const escapes = parts.some((part) => ['', '.', '..'].includes(part) || part.includes(sep));
    if (escapes || !matches(pattern, parts[0] ?? '') || (!recursive && parts.length > 1))
      throw new Fault(
        ERROR_CODE.fileNotServed,
        `${node} listed ${JSON.stringify(name)}, which is not a usable name under ${path}`,
      );
  }
  return entries;
}

/**
 * Returns a function that gives each entry's local path. As with scp, if the target `typed` is an existing folder, it
 * receives the source under the source's name; any other target is the name of the copy.
 */
async function targets(typed: string, entries: readonly Entry[]): Promise<(entry: Entry) => string> {
  const hasFolder = entries.some(({ kind }) => kind === 'folder');
  if (typed === '-' && hasFolder)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'a folder cannot be written to standard output');
  if (typed === '-') return () => typed;
  const found = await stat(typed).catch(() => null);
  if (found?.isDirectory() === true) return ({ name }) => join(typed, name);
  if (entries.filter(({ name }) => !name.includes('/')).length > 1 || (typed.endsWith('/') && !hasFolder))
    throw new Fault(ERROR_CODE.localFileInaccessible, `${typed} is not a folder`, { next: 'Create it first.' });
  if (found !== null && !found.isFile()) throw notRegular(typed);
  const isLink = found !== null && (await lstat(typed)).isSymbolicLink();
  const target = isLink ? await realpath(typed) : typed;
  return ({ name }) => [target, ...name.split('/').slice(1)].join(sep);
}
