/** Keeps task results for 24 hours of running time, one file each. Results are not synced: a power cut can lose one, but another node has a copy. */
import { closeSync, openSync, readdirSync, readSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Loop } from '#agent/platform/health/health.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ensureDirectory } from '#core/node/disk.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { readTaskLine } from './public/messages.ts';
import { RUNNING_SUFFIX } from './running-files.ts';
import { RunningRecords } from './running-records.ts';
import type { TaskStorage } from './storage.ts';
import { isOver, Task, type TaskView } from './public/task.ts';
import { Transcript } from './public/transcript.ts';

const FILE = /^([0-9a-f]{16})\.task$/;
/**
 * The largest output that is written synchronously, because for a small result the thread pool costs more than the
 * write.
 */
const DIRECT_WRITE_BYTES_MAX = 16 * 1024;
const RETRY_MS = 10_000;
const HEAD_BYTES_MAX = 128 * 1024;

export class ResultStore {
  /** Tasks that were running when the previous agent stopped. */
  readonly unfinished: readonly TaskView[];
  readonly #running: RunningRecords;
  readonly #folder: string;
  readonly #log: Log;
  /** Tasks that are queued, running or not yet written. */
  readonly #fresh = new Map<string, Task>();
  /** The results on disk, by task ID. */
  readonly #kept = new Map<string, TaskView>();
  /** Caches the result that was opened last, because results are read in chunks. */
  #opened: Promise<Task | undefined> = Promise.resolve(undefined);
  /** An upper bound of the stored output in bytes, corrected by each sweep. */
  #bytes = 0;
  #retry: NodeJS.Timeout | undefined;
  /** Finished tasks, oldest first, with this node's time when each was kept. */
  readonly #keptAt = new Map<string, number>();
  /**
   * The owner of each task that was submitted here since the agent started, by task ID. Any other task is attributed to
   * its submitting node.
   */
  readonly #owners = new Map<string, string>();
  readonly #storage: TaskStorage;
  readonly #file: StateFile;
  readonly #saving: Loop;
  readonly #writing = new Set<Promise<void>>();
  readonly #onAdd: ((task: Task) => void) | undefined;

  constructor(folder: string, storage: TaskStorage, log: Log, onAdd?: (task: Task) => void) {
    this.#onAdd = onAdd;
    this.#folder = folder;
    this.#log = log;
    this.#storage = storage;
    this.#saving = storage.health.loop('saving task results');
    this.#file = storage.state.file({ name: 'results', path: folder });
    this.#file.open(ensureDirectory);
    this.#running = new RunningRecords(folder, log);
    const names = readdirSync(folder);
    const times: [id: string, at: number][] = [];
    for (const name of names) {
      if (name.endsWith('.new')) this.#remove(name);
      const id = FILE.exec(name)?.[1];
      if (id === undefined) continue;
      const view = readTaskLine(firstLine(join(folder, name)));
      const { size, mtimeMs } = statSync(join(folder, name));
      if (view?.id !== id) this.#setAside(name, size);
      else {
        this.#kept.set(id, { ...view, outputBytes: size - lineBytes(view) });
        times.push([id, mtimeMs]);
      }
    }
    for (const [id, at] of times.sort((a, b) => a[1] - b[1])) this.#keptAt.set(id, at);
    const recorded = names
      .filter((name) => name.endsWith(RUNNING_SUFFIX))
      .flatMap((name) => this.#running.load(name) ?? []);
    for (const { id } of recorded) if (this.#kept.has(id)) this.#running.remove(id);
    this.unfinished = recorded.filter(({ id }) => !this.#kept.has(id));
  }

  /** Adds an unfinished task, local or remote. */
  add(task: Task, isCopy = false): void {
    this.#fresh.set(task.view.id, task);
    if (!this.#kept.has(task.view.id)) this.#keptAt.delete(task.view.id);
    if (isCopy) return;
    this.#running.track(task);
    this.#onAdd?.(task);
  }

  has(id: string): boolean {
    return this.#fresh.has(id) || this.#kept.has(id);
  }

  /**
   * Returns a task with its output, or undefined if it is unknown or unreadable. `id` must be the full ID, not a
   * prefix.
   */
  async get(id: string): Promise<Task | undefined> {
    const fresh = this.#fresh.get(id);
    if (fresh !== undefined || !this.#kept.has(id)) return fresh;
    // Opens one result at a time; several large ones would exhaust a small board's memory.
    this.#opened = this.#opened.then((last) => (last?.view.id === id ? last : this.#open(id)));
    return this.#opened;
  }

  /** Returns a task that is not yet on disk, or undefined. */
  inMemory(id: string): Task | undefined {
    return this.#fresh.get(id);
  }

  /**
   * Reads part of a result's output from disk. Unlike `get`, it does not load the whole result, so that several readers
   * do not keep evicting each other's results from the cache.
   */
  async read(
    id: string,
    offset: number,
    bytesMax: number,
  ): Promise<{ readonly task: TaskView; readonly output: Uint8Array } | undefined> {
    const task = this.#kept.get(id);
    if (task === undefined) return undefined;
    const output = Buffer.alloc(Math.max(0, Math.min(bytesMax, task.outputBytes - offset)));
    if (output.length === 0) return { task, output };
    try {
      const file = await open(this.#path(id));
      try {
        const start = (await file.stat()).size - task.outputBytes;
        if (start !== lineBytes(task)) throw new Error('its size has changed');
        return {
          task,
          output: output.subarray(0, (await file.read(output, 0, output.length, start + offset)).bytesRead),
        };
      } finally {
        await file.close();
      }
    } catch (error) {
      this.#log('warning', `the result of task ${id} cannot be read: ${messageOf(error)}`);
      return undefined;
    }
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

  /** All known tasks, the newest first. */
  list(): readonly TaskView[] {
    return [...[...this.#fresh.values()].map(({ view }) => view), ...this.#kept.values()].sort(
      (a, b) => b.startedAt - a.startedAt,
    );
  }

  /** Moves a finished task to disk. It stays in memory if the write fails. */
  keep(task: Task): Promise<void> {
    const written = this.#keep(task).finally(() => this.#writing.delete(written));
    this.#writing.add(written);
    return written;
  }

  /** Waits for pending writes. */
  async close(): Promise<void> {
    await Promise.all(this.#writing);
    clearTimeout(this.#retry);
    await this.#running.close();
  }

  async #write(task: Task): Promise<void> {
    const { view } = task;
    if (this.#fresh.get(view.id) !== task) return; // it was restarted or forgotten meanwhile
    const path = this.#path(view.id);
    try {
      const parts = [utf8(lineOf(view)), task.transcript.read(0, view.outputBytes)];
      if (view.outputBytes <= DIRECT_WRITE_BYTES_MAX)
        writeFileSync(`${path}.new`, Buffer.concat(parts), { mode: 0o600 });
      else await writeFile(`${path}.new`, parts, { mode: 0o600 });
      renameSync(`${path}.new`, path);
      this.#kept.set(view.id, view);
      this.#fresh.delete(view.id);
      this.#running.remove(view.id);
      this.#opened = this.#opened.then(() => undefined);
      this.#saving.succeeded();
    } catch (error) {
      this.#saving.failed(error);
      this.#remove(`${view.id}.task.new`);
    }
  }

  async #keep(task: Task): Promise<void> {
    const { view } = task;
    if (this.#fresh.get(view.id) !== task) return;
    await this.#write(task);
    if (!this.has(view.id)) return;
    this.#keptAt.set(view.id, systemClock.wall());
    if (this.#unsaved().length > 0) this.#retry ??= systemClock.after(RETRY_MS, () => void this.#saveAgain()).unref();
    this.#bytes += view.outputBytes;
    if (this.#kept.size + this.#fresh.size > LIMITS.keptMax || this.#bytes > LIMITS.keptBytesMax) this.sweep();
  }

  /** Finished tasks that the disk refused. */
  #unsaved(): Task[] {
    return [...this.#fresh].filter(([id]) => this.#keptAt.has(id)).map(([, task]) => task);
  }

  async #saveAgain(): Promise<void> {
    for (const task of this.#unsaved()) await this.#write(task);
    if (this.#unsaved().length > 0) return void this.#retry?.refresh();
    this.#retry = undefined;
    this.#saving.succeeded();
  }

  setOwner(id: string, owner: string): void {
    this.#owners.set(id, owner);
  }

  /** Removes every trace of a task. */
  forget(id: string): void {
    this.#opened = this.#opened.then(() => undefined);
    this.#fresh.delete(id);
    this.#running.remove(id);
    this.#keptAt.delete(id);
    this.#owners.delete(id);
    if (this.#kept.delete(id)) this.#remove(`${id}.task`);
  }

  /**
   * Deletes the results that have expired. Beyond the limits on count and size, deletes the oldest result of the owner
   * who uses the most.
   */
  sweep(cutoff: number = this.#storage.state.retention.cutoff(LIMITS.keptMs)): void {
    const shares = new Map<string, { readonly views: TaskView[]; bytes: number }>();
    let count = 0;
    let bytes = 0;
    for (const [id, at] of this.#keptAt) {
      const view = this.#fresh.get(id)?.view ?? this.#kept.get(id);
      if (view === undefined || !isOver(view)) continue;
      if (at < cutoff) {
        this.forget(id);
        continue;
      }
      const owner = this.#owners.get(id) ?? view.by.aid;
      const share = shares.get(owner) ?? { views: [], bytes: 0 };
      shares.set(owner, share);
      share.views.push(view);
      share.bytes += view.outputBytes;
      count = count + 1;
      bytes = bytes + view.outputBytes;
    }
    for (; count > LIMITS.keptMax || bytes > LIMITS.keptBytesMax; count -= 1) {
      const isOverBytes = bytes > LIMITS.keptBytesMax;
      const largest = [...shares.values()].reduce((most, share) =>
        (isOverBytes ? share.bytes > most.bytes : share.views.length > most.views.length) ? share : most,
      );
      const view = largest.views.shift();
      if (view === undefined) break;
      largest.bytes -= view.outputBytes;
      bytes -= view.outputBytes;
      this.forget(view.id);
    }
    this.#bytes = bytes;
  }

  /**
   * Renames an unreadable result file and reports the damage. An empty file is only deleted: results are not synced, so
   * a power cut often leaves one.
   */
  #setAside(name: string, size: number): void {
    if (size === 0) return this.#remove(name);
    this.#file.reportDamage(`${name} cannot be read`);
    rename(join(this.#folder, name), join(this.#folder, `${name}.damaged-1`)).catch((error: unknown) =>
      this.#log('warning', messageOf(error)),
    );
  }

  #remove(name: string): void {
    rm(join(this.#folder, name), { force: true }).catch((error: unknown) => this.#log('warning', messageOf(error)));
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
