/** Keeps task results for up to 24 hours, one file each. Results are not synced: a power cut can lose one, but another node has a copy. */
import { closeSync, openSync, readdirSync, readSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ensureDirectory } from '#core/node/disk.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';
import { readTaskLine } from './messages.ts';
import { RUNNING_SUFFIX, RunningRecords } from './running-records.ts';
import { isOver, Task, type TaskView } from './task.ts';
import { Transcript } from './transcript.ts';

const FILE = /^([0-9a-f]{16})\.task$/;
/** For a small result the thread pool costs more than the write. */
const DIRECT_WRITE_BYTES_MAX = 16 * 1024;
const HEAD_BYTES_MAX = 128 * 1024;

export class ResultStore {
  /** Tasks that were running when the previous agent stopped. */
  readonly unfinished: readonly TaskView[];
  readonly #running: RunningRecords;
  readonly #folder: string;
  readonly #log: Log;
  /** What waits or runs, and what is not on the disk yet. */
  readonly #fresh = new Map<string, Task>();
  /** What is on the disk. */
  readonly #kept = new Map<string, TaskView>();
  /** The one that was read last: whoever reads a result does so piece by piece. */
  #opened: Promise<Task | undefined> = Promise.resolve(undefined);
  /** An upper bound of the stored output, corrected by each sweep. */
  #bytes = 0;
  readonly #writing = new Set<Promise<void>>();
  readonly #onAdd: ((task: Task) => void) | undefined;

  constructor(folder: string, log: Log, onAdd?: (task: Task) => void) {
    this.#onAdd = onAdd;
    this.#folder = folder;
    this.#log = log;
    ensureDirectory(folder);
    this.#running = new RunningRecords(folder, log);
    const names = readdirSync(folder);
    for (const name of names.filter((each) => !each.endsWith(RUNNING_SUFFIX))) {
      const id = FILE.exec(name)?.[1];
      const view = id === undefined ? undefined : readTaskLine(firstLine(join(folder, name)));
      // Torn by a power cut, or half written: nobody can use it.
      if (id === undefined || view === undefined || view.id !== id) void rm(join(folder, name), { recursive: true, force: true });
      else this.#kept.set(id, { ...view, outputBytes: (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0) - lineBytes(view) });
    }
    const recorded = names.filter((name) => name.endsWith(RUNNING_SUFFIX)).flatMap((name) => this.#running.load(name) ?? []);
    for (const { id } of recorded) if (this.#kept.has(id)) this.#running.remove(id);
    this.unfinished = recorded.filter(({ id }) => !this.#kept.has(id));
  }

  /** A task that is not over, here or elsewhere. */
  add(task: Task, isCopy = false): void {
    this.#fresh.set(task.view.id, task);
    if (isCopy) return;
    this.#running.track(task);
    this.#onAdd?.(task);
  }

  /** Whether there is one of this number. */
  has(id: string): boolean {
    return this.#fresh.has(id) || this.#kept.has(id);
  }

  /** By its whole number. */
  async get(id: string): Promise<Task | undefined> {
    const fresh = this.#fresh.get(id);
    if (fresh !== undefined || !this.#kept.has(id)) return fresh;
    // One after the other: many readers of large results are more than a small board has memory for.
    this.#opened = this.#opened.then((last) => (last?.view.id === id ? last : this.#open(id)));
    return this.#opened;
  }

  async #open(id: string): Promise<Task | undefined> {
    const view = this.#kept.get(id);
    if (view === undefined) return undefined;
    if (view.outputBytes === 0) return new Task(view);
    try {
      const bytes = await readFile(this.#path(id));
      const transcript = new Transcript();
      transcript.copy(bytes.subarray(bytes.indexOf(10) + 1));
      return new Task(view, transcript);
    } catch (error) {
      this.#log('warning', `the result of task ${id} cannot be read: ${messageOf(error)}`);
      return undefined;
    }
  }

  /** Everything that is known here, the newest first. */
  list(): readonly TaskView[] {
    return [...[...this.#fresh.values()].map(({ view }) => view), ...this.#kept.values()].sort((a, b) => b.startedAt - a.startedAt);
  }

  /** What was added is over: from memory to the disk. Where that cannot be written it stays in memory. */
  keep(task: Task): Promise<void> {
    const written = this.#write(task).finally(() => this.#writing.delete(written));
    this.#writing.add(written);
    return written;
  }

  /** Settles when everything is on the disk that was to be kept. */
  async close(): Promise<void> {
    await Promise.all(this.#writing);
    await this.#running.close();
  }

  async #write(task: Task): Promise<void> {
    const { view } = task;
    if (this.#fresh.get(view.id) !== task) return; // it was begun anew meanwhile, or forgotten
    const path = this.#path(view.id);
    try {
      const bytes = Buffer.concat([utf8(lineOf(view)), task.transcript.read(0, view.outputBytes)]);
      if (bytes.length <= DIRECT_WRITE_BYTES_MAX) writeFileSync(`${path}.new`, bytes, { mode: 0o600 });
      else await writeFile(`${path}.new`, bytes, { mode: 0o600 });
      renameSync(`${path}.new`, path);
      this.#kept.set(view.id, view);
      this.#fresh.delete(view.id);
      this.#running.remove(view.id);
      this.#opened = this.#opened.then(() => undefined);
    } catch (error) {
      this.#log('warning', `the result of task ${view.id} is kept in memory only: ${messageOf(error)}`);
    }
    this.#bytes += view.outputBytes;
    if (this.#kept.size + this.#fresh.size > LIMITS.keptMax || this.#bytes > LIMITS.keptBytesMax) this.sweep(Date.now());
  }

  /** As if it had never been here. */
  forget(id: string): void {
    this.#opened = this.#opened.then(() => undefined);
    this.#fresh.delete(id);
    this.#running.remove(id);
    if (this.#kept.delete(id)) void rm(this.#path(id), { force: true });
  }

  /** Forget what is too old, and the oldest of too many. */
  sweep(now: number): void {
    let [count, bytes] = [0, 0];
    for (const { id, state, startedAt, tookMs, outputBytes } of this.list()) {
      if (!isOver({ state })) continue;
      count += 1;
      bytes += outputBytes;
      if (count <= LIMITS.keptMax && bytes <= LIMITS.keptBytesMax && now - startedAt - Math.min(tookMs ?? 0, LIMITS.timeoutMsMax) <= LIMITS.keptMs) continue;
      this.forget(id);
    }
    this.#bytes = bytes;
  }

  #path(id: string): string {
    return join(this.#folder, `${id}.task`);
  }
}

function lineOf(view: TaskView): string {
  return `${JSON.stringify({ ...view, outputBytes: 0 })}\n`;
}

function lineBytes(view: TaskView): number {
  return utf8(lineOf(view)).length;
}

function firstLine(path: string): string {
  const bytes = Buffer.alloc(HEAD_BYTES_MAX);
  const file = openSync(path, 'r');
  try {
    const length = readSync(file, bytes, 0, bytes.length, 0);
    return textOf(bytes.subarray(0, Math.max(0, bytes.subarray(0, length).indexOf(10)))) ?? '';
  } finally {
    closeSync(file);
  }
}
