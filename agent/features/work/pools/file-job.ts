/** One item of `map` with files: a task that gets the item's files, and whose results are saved here if it succeeds. */
import { isUtf8 } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { closeSync, existsSync, mkdirSync, openSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { dirname, posix } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import { type ResultFile, ResultFiles, type ResultSink } from '#agent/features/work/tasks/public/result-files.ts';
import { filesAt, given, type LocalFile, sendInput } from '#agent/features/work/tasks/public/task-input.ts';
import { TranscriptReader } from '#agent/features/work/tasks/public/transcript.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { bytesOf, encodePath } from '#core/node/local-path.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { commandFor, expand } from './arguments.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { OUTPUT_TOO_LARGE, type Result } from './worker.ts';

/**
 * A shell script that runs before an item's command. It moves each transferred file to its path, sets its mode, and
 * creates the folders of the result files.
 */
const ARRANGE = `while [ "$1" != -- ]; do
  case $2 in */*) [ -d "\${2%/*}" ] || mkdir -p -- "\${2%/*}";; esac; [ -z "$1" ] || { chmod "$3" "$1"; mv -- "$1" "$2"; }; shift 3
done; shift; exec "$@"`;

export interface FileJob {
  readonly command: readonly string[];
  /** The paths of the files to send with each item. They may contain replacement strings such as `{}`. */
  readonly transfers: readonly string[];
  readonly returns: readonly string[];
  /** The files from `--file`, which are sent with every item. */
  readonly files: readonly LocalFile[];
  readonly env: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

/** One line of the input of `map`. `id` is its line number. */
export interface FileItem {
  readonly id: string;
  readonly input: string;
}

export function pathsOf(templates: readonly string[], { id, input }: FileItem): readonly string[] {
  return templates.map((template) => expand(template, input, id));
}

/**
 * Maps a local path to its path on the node. A command can write only below its working directory, so /a/b becomes a/b
 * there, and ../b becomes __/b.
 */
export function remotePath(path: string): string {
  return path.replace(/^\/+/, '').replaceAll(/(?<=^|\/)\.\.(?=\/|$)/g, '__');
}

/**
 * Returns an item's command as its node runs it, with the paths of transferred and returned files rewritten by
 * `remotePath`.
 */
export function remoteCommand({ command, transfers, returns }: FileJob, item: FileItem): readonly string[] {
  const { id, input } = item;
  const paths = new Set(pathsOf([...transfers, ...returns], item));
  const inside = commandFor(
    command,
    transfers.some((template) => template.startsWith('{}')) ? remotePath(input) : input,
    id,
  );
  return commandFor(command, input, id).map((word, index) =>
    index > 0 && paths.has(word) ? remotePath(word) : (inside[index] ?? word),
  );
}

/** The size and modification time of each file that goes with an item. */
export function stampOf({ transfers }: FileJob, item: FileItem): string {
  const stamp = (path: string): string => {
    if (!existsSync(path)) return 'missing';
    const { size, mtimeMs } = statSync(path);
    return `${String(size)}@${String(Math.floor(mtimeMs))}`;
  };
  return pathsOf(transfers, item).map(stamp).join(' ');
}

/**
 * Runs one attempt of an item as a task on `node`, and saves its result files if it succeeds. The result is `crashed`
 * if the node was lost. Throws a fault if the task cannot start there.
 */
export async function runFileJob(
  client: AgentClient,
  job: FileJob,
  item: FileItem & { readonly attempt: number },
  node: string,
  signal: AbortSignal,
): Promise<Result> {
  const sources = [...new Set(pathsOf(job.transfers, item))];
  const targets = pathsOf(job.returns, item);
  let sent: LocalFile[];
  try {
    sent = (await Promise.all(sources.map((path) => filesAt([path]))))
      .flat()
      .map((file, index) => ({ ...file, name: `.robonet-${String(index)}` }));
  } catch (error) {
    return { kind: 'failed', reason: (error as Error).message };
  }
  const files = [...job.files, ...sent];
  const modeOf = (path: string): string =>
    (((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o777) | 0o400).toString(8);
  const moves = [
    ...sent.flatMap(({ name, path }) => [name, remotePath(path), modeOf(path)]),
    ...targets.flatMap((path) => ['', remotePath(path), '']),
  ];
  const outputs = targets.map(remotePath);
  const order = {
    command: ['/bin/sh', '-ec', ARRANGE, 'sh', ...moves, '--', ...remoteCommand(job, item)],
    environment: { ...job.env, ROBONET_JOB_ID: item.id, ROBONET_ATTEMPT: String(item.attempt) },
    timeoutMs: job.timeoutMs,
    memoryBytes: null,
    input: files.length > 0,
    ...given(files),
    ...(outputs.length > 0 && { outputs }),
    needs: '',
    prefers: '',
    on: node,
    owner: process.env['SUDO_USER'] ?? userInfo().username,
    priority: 'normal',
    repeatable: false,
    dryRun: false,
  } as const;
  // The task stores as little output as possible. Otherwise both nodes would write every result to their disks, and
  // evict the results of other tasks.
  const { task } = await client.call('run', { ...order, storedBytesMax: TASK_LIMITS.storedBytesMin });
  const id = task?.id ?? '';
  const returned = new Returned(targets);
  const results = new ResultFiles(id, outputs, returned);
  let stdout = Buffer.alloc(0);
  let stderr = Buffer.alloc(0);
  const keep = (data: Uint8Array): void => {
    if (stdout.length <= LIMITS.outputBytesMax) stdout = Buffer.concat([stdout, data]);
  };
  const reader = new TranscriptReader((stream, data) => {
    if (stream === 1) keep(results.push(data));
    else stderr = Buffer.concat([stderr, data]).subarray(-LIMITS.stderrCharactersMax);
  });
  if (files.length > 0)
    void sendInput(client, id, files, null, (text) => {
      stderr = Buffer.from(text);
    });
  try {
    let last = task;
    for await (const piece of client.stream('tasks.output', { task: id }, { signal })) {
      last = piece.task;
      // A queued task would wait for its node however long that node is offline.
      if (last.state === 'waiting' && !(await isOnline(client, node, signal)))
        throw new Fault(ERROR_CODE.noNodeAcceptsTask, `${node} is offline`);
      reader.push(Buffer.from(piece.output, 'base64'));
    }
    const { rest, isComplete } = results.end();
    keep(rest);
    if (last?.state === 'unknown') return { kind: 'crashed', reason: last.reason ?? 'its node was lost' };
    if (last?.state === 'overflow') return { kind: 'crashed', reason: 'its result files could not be fetched' };
    if (stdout.length > LIMITS.outputBytesMax)
      return {
        kind: 'failed',
        reason: `${OUTPUT_TOO_LARGE.reason?.split(';')[0] ?? ''}; write it to a file, and name that with --return`,
      };
    const streams = {
      output: JSON.stringify(isUtf8(stdout) ? stdout.toString() : { base64: stdout.toString('base64') }),
      stderr: stderr.length === 0 ? undefined : stderr.toString(),
    };
    if (last?.state !== 'done' || last.exitCode !== 0)
      return { kind: 'failed', reason: last?.reason ?? `exited with code ${String(last?.exitCode)}`, ...streams };
    if (!isComplete) return { kind: 'crashed', reason: 'its result files arrived incomplete' };
    await returned.commit();
    return { kind: 'succeeded', ...streams };
  } catch (error) {
    await client.call('task-cancel', { task: id }).catch(() => undefined); // it has ended, or its timeout ends it
    if (error instanceof Error && 'syscall' in error)
      return { kind: 'failed', reason: `its result cannot be saved on this computer: ${fileTrouble(error)}` };
    throw error;
  } finally {
    results.end();
    returned.discard();
  }
}

async function isOnline(client: AgentClient, node: string, signal: AbortSignal): Promise<boolean> {
  return (await client.call('status', {}, { signal })).nodes.some(
    ({ name, self, liveness }) => name === node && (self || liveness === 'up'),
  );
}

/**
 * Receives an item's result files. They keep temporary names until `commit`, so that a failed command replaces nothing.
 */
class Returned implements ResultSink {
  readonly #targets: readonly string[];
  readonly #partial = new Map<string, string>();

  constructor(targets: readonly string[]) {
    this.#targets = targets.map(encodePath);
  }

  open(name: string, mode: number): ResultFile {
    const [path = ''] = this.#targets.flatMap((target) => {
      const below = posix.relative(posix.join('/', remotePath(target)), posix.join('/', name));
      return below.split('/')[0] === '..' ? [] : posix.join(target, below);
    });
    const partial = `${dirname(path)}/.robonet-${randomBytes(6).toString('hex')}.part`;
    mkdirSync(bytesOf(dirname(path)), { recursive: true });
    const descriptor = openSync(bytesOf(partial), 'wx', mode);
    this.#partial.set(partial, path);
    return {
      write: (bytes) => writeFileSync(descriptor, bytes),
      finish: () => {
        closeSync(descriptor);
        return path;
      },
      abort: () => closeSync(descriptor),
    };
  }

  async commit(): Promise<void> {
    // The resume file must not name a result that a power cut can lose.
    for (const partial of this.#partial.keys()) {
      const file = await open(bytesOf(partial));
      try {
        await file.sync();
      } finally {
        await file.close();
      }
    }
    for (const [partial, path] of this.#partial) renameSync(bytesOf(partial), bytesOf(path));
    this.#partial.clear();
  }

  discard(): void {
    for (const partial of this.#partial.keys()) rmSync(bytesOf(partial), { force: true });
  }
}
