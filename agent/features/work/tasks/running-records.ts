/**
 * One small synced file per running task, so that tasks cut off by a power loss can be listed. Tasks that end within
 * `recordAfterMs` cause no write.
 */
import { readFileSync } from 'node:fs';
import { open, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { readTaskLine } from './public/messages.ts';
import { RUNNING_SUFFIX } from './running-files.ts';
import type { Task, TaskView } from './public/task.ts';

export class RunningRecords {
  readonly #folder: string;
  readonly #log: Log;
  readonly #recorded = new Set<string>();
  readonly #timers = new Map<string, NodeJS.Timeout>();
  /** The chain of pending file operations, which keeps writes and removals in order. */
  #pending: Promise<void> = Promise.resolve();

  constructor(folder: string, log: Log) {
    this.#folder = folder;
    this.#log = log;
  }

  /**
   * Reads a record that an earlier run of the agent left. A partly written record is deleted, and undefined is
   * returned.
   */
  load(name: string): TaskView | undefined {
    const path = join(this.#folder, name);
    const view = readTaskLine(readFileSync(path, 'utf8'));
    if (view === undefined) this.#enqueue(name.slice(0, -RUNNING_SUFFIX.length), (torn) => rm(torn, { force: true }));
    else this.#recorded.add(view.id);
    return view;
  }

  /** Records the task once it runs. Queued tasks are in the queue file. */
  track(task: Task): void {
    const { id } = task.view;
    if (this.#recorded.has(id)) return;
    const check = (): void => {
      if (task.view.state === 'waiting') return;
      unwatch();
      if (!task.isOver)
        this.#timers.set(id, systemClock.after(LIMITS.recordAfterMs, () => this.#record(task.view)).unref());
    };
    const unwatch = task.watch(check);
    check();
  }

  remove(id: string): void {
    clearTimeout(this.#timers.get(id));
    this.#timers.delete(id);
    if (this.#recorded.delete(id)) this.#enqueue(id, (path) => rm(path, { force: true }));
  }

  async close(): Promise<void> {
    for (const timer of this.#timers.values()) clearTimeout(timer);
    await this.#pending;
  }

  #record(view: TaskView): void {
    if (view.state !== 'running') return;
    this.#recorded.add(view.id);
    this.#enqueue(view.id, async (path) => {
      await writeFile(path, JSON.stringify(view), { mode: 0o600, flush: true });
      const folder = await open(this.#folder, 'r');
      try {
        await folder.sync();
      } finally {
        await folder.close();
      }
    });
  }

  #enqueue(id: string, change: (path: string) => Promise<void>): void {
    this.#pending = this.#pending
      .then(() => change(join(this.#folder, id + RUNNING_SUFFIX)))
      .catch((error: unknown) =>
        this.#log('warning', `the record of running task ${id} cannot be updated: ${messageOf(error)}`),
      );
  }
}
