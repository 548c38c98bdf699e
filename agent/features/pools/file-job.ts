/** One item of `map` with files: a task that gets the item's files, and whose results are saved here if it succeeds. */
import { isUtf8 } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, posix } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { type ResultFile, ResultFiles, type ResultSink } from '#agent/features/tasks/result-files.ts';
import { filesAt, given, type LocalFile, sendInput } from '#agent/features/tasks/task-input.ts';
import { TranscriptReader } from '#agent/features/tasks/transcript.ts';
import { commandFor, expand } from './arguments.ts';
import { POOL_LIMITS as LIMITS } from './limits.ts';
import { OUTPUT_TOO_LARGE, type Result } from './worker.ts';

/** Moves each file to its path with its mode, and makes the folders of the results. */
const ARRANGE = `while [ "$1" != -- ]; do
  case $2 in */*) mkdir -p -- "\${2%/*}";; esac; [ -z "$1" ] || { chmod "$3" "$1"; mv -- "$1" "$2"; }; shift 3
done; shift; exec "$@"`;

export interface FileJob {
  readonly command: readonly string[];
  /** Paths with replacement strings. */
  readonly transfers: readonly string[];
  readonly returns: readonly string[];
  /** Sent with every item. */
  readonly files: readonly LocalFile[];
  readonly env: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

/** A command can write only below its working directory, so /a/b becomes a/b there, and ../b becomes __/b. */
export function remotePath(path: string): string {
  return path.replace(/^\/+/, '').replaceAll(/(?<=^|\/)\.\.(?=\/|$)/g, '__');
}

/** The command of an item as its node runs it. */
export function remoteCommand({ command, transfers, returns }: FileJob, item: string): readonly string[] {
  const paths = new Set([...transfers, ...returns].map((template) => expand(template, item)));
  const inside = commandFor(command, transfers.some((template) => template.startsWith('{}')) ? remotePath(item) : item);
  return commandFor(command, item).map((word, index) => (index > 0 && paths.has(word) ? remotePath(word) : (inside[index] ?? word)));
}

/** The size and modification time of each file that goes with an item. */
export function stampOf({ transfers }: FileJob, item: string): string {
  const stamp = (path: string): string => {
    if (!existsSync(path)) return 'missing';
    const { size, mtimeMs } = statSync(path);
    return `${String(size)}@${String(Math.floor(mtimeMs))}`;
  };
  return transfers.map((template) => stamp(expand(template, item))).join(' ');
}

/** `crashed` if its node was lost. Throws a fault if it cannot start there. */
export async function runFileJob(
  client: AgentClient,
  job: FileJob,
  item: { id: string; input: string; attempt: number },
  node: string,
  signal: AbortSignal,
): Promise<Result> {
  const sources = [...new Set(job.transfers.map((template) => expand(template, item.input)))];
  const targets = job.returns.map((template) => expand(template, item.input));
  let sent: LocalFile[];
  try {
    sent = (await Promise.all(sources.map((path) => filesAt([path])))).flat().map((file, index) => ({ ...file, name: `.robonet-${String(index)}` }));
  } catch (error) {
    return { kind: 'failed', reason: (error as Error).message };
  }
  const files = [...job.files, ...sent];
  const modeOf = (path: string): string => (((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o777) | 0o400).toString(8);
  const moves = [...sent.flatMap(({ name, path }) => [name, remotePath(path), modeOf(path)]), ...targets.flatMap((path) => ['', remotePath(path), ''])];
  const outputs = targets.map(remotePath);
  const { task } = await client.call('run', {
    command: ['/bin/sh', '-ec', ARRANGE, 'sh', ...moves, '--', ...remoteCommand(job, item.input)],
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
  });
  const id = task?.id ?? '';
  const returned = new Returned(targets);
  const results = new ResultFiles(id, outputs, returned);
  let [stdout, stderr] = [Buffer.alloc(0), Buffer.alloc(0)];
  const keep = (data: Uint8Array): void => {
    if (stdout.length <= LIMITS.outputBytesMax) stdout = Buffer.concat([stdout, data]);
  };
  const reader = new TranscriptReader((stream, data) => {
    if (stream === 1) keep(results.push(data));
    else stderr = Buffer.concat([stderr, data]).subarray(-LIMITS.stderrCharactersMax);
  });
  if (files.length > 0) void sendInput(client, id, files, null, (text) => (stderr = Buffer.from(text)));
  try {
    let last = task;
    for await (const piece of client.stream('tasks.output', { task: id }, { signal })) {
      last = piece.task;
      reader.push(Buffer.from(piece.output, 'base64'));
    }
    const { rest, isComplete } = results.end();
    keep(rest);
    if (last?.state === 'unknown') return { kind: 'crashed', reason: last.reason ?? 'its node was lost' };
    if (stdout.length > LIMITS.outputBytesMax)
      return { kind: 'failed', reason: `${OUTPUT_TOO_LARGE.reason?.split(';')[0] ?? ''}; write it to a file, and name that with --return` };
    const streams = {
      output: JSON.stringify(isUtf8(stdout) ? stdout.toString() : { base64: stdout.toString('base64') }),
      stderr: stderr.length === 0 ? undefined : stderr.toString(),
    };
    if (last?.state !== 'done' || last.exitCode !== 0)
      return { kind: 'failed', reason: last?.reason ?? `exited with code ${String(last?.exitCode)}`, ...streams };
    if (!isComplete) return { kind: 'crashed', reason: 'its result files arrived incomplete' };
    returned.commit();
    return { kind: 'succeeded', ...streams };
  } catch (error) {
    await client.call('task-cancel', { task: id }).catch(() => undefined); // it has ended, or its timeout ends it
    throw error;
  } finally {
    results.end();
    returned.discard();
  }
}

/** Result files wait under temporary names, so that a failed command replaces nothing. */
class Returned implements ResultSink {
  readonly #targets: readonly string[];
  readonly #partial = new Map<string, string>();

  constructor(targets: readonly string[]) {
    this.#targets = targets;
  }

  open(name: string, mode: number): ResultFile {
    const [path = ''] = this.#targets.flatMap((target) => {
      const below = posix.relative(posix.join('/', remotePath(target)), posix.join('/', name));
      return below.split('/')[0] === '..' ? [] : posix.join(target, below);
    });
    const partial = `${dirname(path)}/.robonet-${randomBytes(6).toString('hex')}.part`;
    mkdirSync(dirname(path), { recursive: true });
    const descriptor = openSync(partial, 'wx', mode);
    this.#partial.set(partial, path);
    return {
      write: (bytes) => writeFileSync(descriptor, bytes),
      finish: () => {
        // The resume file must not name a result that a power cut can lose.
        fsyncSync(descriptor);
        closeSync(descriptor);
        return path;
      },
      abort: () => closeSync(descriptor),
    };
  }

  commit(): void {
    for (const [partial, path] of this.#partial) renameSync(partial, path);
    this.#partial.clear();
  }

  discard(): void {
    for (const partial of this.#partial.keys()) rmSync(partial, { force: true });
  }
}
