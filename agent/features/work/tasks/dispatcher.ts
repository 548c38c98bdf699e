/**
 * Runs this node's task queue, carrying out the decisions of the state machine in mesh/queue. A task submitted here
 * starts at once if a node has free capacity. Otherwise it waits, also across a restart. A repeatable task restarts if
 * its node is lost.
 */
import { systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Job, Priority } from '#mesh/queue/job.ts';
import { type QueueEvent, type QueueInput, WorkQueue } from '#mesh/queue/machine.ts';
import type { Choice } from '#mesh/routing/choose.ts';
import { follow, giveUp } from './follower.ts';
import type { Launcher } from './launcher.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { isUnanswered, notAnswered, type Peers } from './public/peers.ts';
import { fitting } from './placement.ts';
import { type Asked, QueueFile, type Submitter } from './queue-file.ts';
import type { ResultStore } from './result-store.ts';
import type { TaskStorage } from './storage.ts';
import { interrupted, isOver, newTask, type Party, type Task, withoutProof } from './public/task.ts';
import { programOf } from './public/program.ts';

const RIGHTS_CHECK_MS = 1_000;

interface Parts {
  readonly peers: Peers;
  readonly launcher: Launcher;
  readonly results: ResultStore;
  /** The path of the queue file. */
  readonly path: string;
  readonly storage: TaskStorage;
  readonly runningPerOwnerMax: number;
  /** Returns why the operator who submitted a task has lost the right to run it, or undefined if they have not. */
  readonly revocationOf?: ((operator: Submitter) => string | undefined) | undefined;
  /** Stops a task if it runs on this node, and returns whether it did. */
  readonly stopHere: (id: string, reason: string) => boolean;
  readonly log: Log;
}

/** A task's owner, priority and retry policy. */
export interface SchedulingOptions {
  readonly owner: string;
  readonly priority: Priority;
  readonly repeatable: boolean;
}

/** A caller that is waiting for the task's placement. */
interface PlacementWaiter {
  readonly resolve: (choice: Choice) => void;
  readonly reject: (fault: Fault) => void;
}

export class Dispatcher {
  readonly #parts: Parts;
  readonly #file: QueueFile;
  readonly #queue: WorkQueue;
  readonly #asked = new Map<string, Asked & { readonly task: Task }>();
  readonly #waiters = new Map<string, PlacementWaiter>();
  /** Why contact with a task was lost, by task id. Set only while the queue handles the loss. */
  readonly #lost = new Map<string, string>();
  /** The node that last lost each task. That node is tried last, because a bad link would lose the task again. */
  readonly #lostBy = new WeakMap<Task, string>();
  /** Cancelled tasks, and the result to record if their node is lost before reporting one. */
  readonly #recalled = new WeakMap<Task, Parameters<Task['end']>[0]>();
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#file = new QueueFile(parts.path, parts.storage, parts.log);
    const kept = this.#file.read();
    this.#queue = new WorkQueue(
      kept.map(({ entry }) => entry),
      systemClock.mono(),
      parts.runningPerOwnerMax,
    );
    for (const { order, wish, operator } of kept) {
      const task = newTask(order, this.#parts.peers.self);
      // After a restart no client is left to write its input.
      this.#asked.set(order.id, { order: { ...order, input: false }, wish, operator, task });
    }
    for (const { job, phase, node, attempt } of this.#queue.entries) {
      if (phase !== 'over') this.#resume(job.id, phase === 'running' ? node : null, attempt);
    }
    this.#wakeLater();
  }

  /** Starts the task at once or queues it. Throws if no node could ever run it or the queue is full. */
  async submit(
    asked: Asked,
    { owner, priority, repeatable }: SchedulingOptions,
  ): Promise<{ readonly choice: Choice; readonly task: Task }> {
    const { order, wish } = asked;
    const choice = fitting(this.#parts.peers.status(), wish, order.command.join('\0'));
    const task = newTask(order, this.#parts.peers.self);
    this.#asked.set(order.id, { ...asked, task });
    const job = {
      id: order.id,
      owner,
      priority,
      wish: JSON.stringify(wish),
      repeatable,
      bytes: JSON.stringify(asked).length,
    };
    const begun = new Promise<Choice>((resolve, reject) => this.#waiters.set(order.id, { resolve, reject }));
    const { begin, events } = this.#step({ kind: 'submit', job });
    const [refused] = events.filter((event) => event.kind === 'refused');
    if (refused !== undefined) {
      this.#forget(order.id);
      throw fullQueue(refused, this.#queue.waiting.length);
    }
    this.#parts.results.setOwner(order.id, owner);
    this.#watch(task);
    if (begin.includes(order.id)) return { choice: await begun, task };
    this.#waiters.delete(order.id);
    await this.#file.confirmed();
    return { choice, task };
  }

  /** Cancels a queued task. Returns false if it is not queued here. */
  withdraw(id: string, reason: string): boolean {
    const task = this.#asked.get(id)?.task;
    if (task?.view.state !== 'waiting') return false;
    task.end({ state: 'cancelled', exitCode: null, reason, tookMs: null });
    return true;
  }

  /**
   * Cancels a task that was submitted here and runs elsewhere, and returns the nodes not yet notified. An unreachable node is notified when it returns, even
   * after a restart, and its result is refused.
   */
  async recall(task: Task, reason: string): Promise<readonly Party[]> {
    const { peers } = this.#parts;
    const { id, by, node, attempt, state, command } = task.view;
    if (by.aid !== this.#parts.peers.self.aid) return [];
    const isElsewhere = node.aid !== by.aid && (state === 'running' || state === 'unknown');
    const untold = {
      state: 'cancelled',
      exitCode: null,
      reason: `${reason}; ${node.name} is unreachable and will stop it when it reconnects`,
      tookMs: null,
    } as const;
    if (isElsewhere) this.#recalled.set(task, untold);
    if (isElsewhere && !(await this.#endsAt(node, task))) {
      const order = {
        id,
        attempt,
        command,
        environment: {},
        timeoutMs: LIMITS.timeoutMsDefault,
        memoryBytes: null,
        input: false,
      };
      if (!this.#asked.has(id)) this.#asked.set(id, { order, wish: { needs: '', prefers: '', on: node.aid }, task });
      const job: Job = { id, owner: '', priority: 'normal', wish: '', repeatable: false, bytes: 0 };
      this.#step({ kind: 'abandon', job, node: node.aid, attempt });
      await this.#file.confirmed();
      task.end(untold);
    }
    const left = this.#queue.entries.find(({ job }) => job.id === id)?.dismissals ?? [];
    return left.slice(0, LIMITS.unreachedMax).map(({ node: aid }) => ({ aid, name: peers.nameOf(aid) }));
  }

  /**
   * Asks `node` to cancel a task. Returns whether the node confirmed that the task stopped, and has reported its end or
   * is still sending its output.
   */
  async #endsAt(node: Party, task: Task): Promise<boolean> {
    const { peers } = this.#parts;
    const isThere = (): boolean => peers.isOnline(node.aid);
    if (!isThere()) return false;
    const answer = await peers
      .ask(node.aid, 'task.cancel', { id: task.view.id }, LIMITS.cancelMsMax)
      .catch(notAnswered);
    if (answer === null || (answer.task !== null && !isOver(answer.task))) return false;
    // The task's last output arrives before its end does.
    const heard = task.transcript.length;
    for (const until = systemClock.mono() + LIMITS.cancelMsMax; !task.isOver && systemClock.mono() < until;)
      await task.beyond(Infinity, until - systemClock.mono());
    return task.isOver || (task.transcript.length > heard && isThere());
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#file.close();
  }

  #step(input: QueueInput): { readonly begin: readonly string[]; readonly events: readonly QueueEvent[] } {
    if (this.#isClosed) return { begin: [], events: [] };
    this.#queue.runningPerOwnerMax = this.#parts.runningPerOwnerMax;
    const output = this.#queue.step(input, systemClock.mono());
    this.#file.write(
      output.keep.flatMap((entry) => {
        const asked = this.#asked.get(entry.job.id);
        return asked === undefined
          ? []
          : [
              {
                entry,
                order: withoutProof(asked.order),
                wish: asked.wish,
                ...(asked.operator && { operator: asked.operator }),
              },
            ];
      }),
      output.drop,
    );
    for (const id of output.drop) this.#asked.delete(id);
    for (const event of output.events) this.#tell(event);
    for (const { id, node, attempt, ends } of output.dismiss) void this.#dismiss(id, node, attempt, ends);
    for (const id of output.begin) void this.#begin(id);
    this.#wakeLater();
    return output;
  }

  /** Updates the queue positions and sets the timer for the state machine's next wake-up. */
  #wakeLater(): void {
    for (const [at, id] of this.#queue.waiting.entries()) this.#asked.get(id)?.task.place(at + 1);
    clearTimeout(this.#timer);
    const at = this.#queue.wakeAt;
    if (at === Infinity || this.#isClosed) return;
    this.#timer = systemClock
      .after(Math.max(0, at - systemClock.mono()), () => {
        const { peers } = this.#parts;
        this.#step({
          kind: 'look',
          online: new Set([this.#parts.peers.self.aid, ...peers.online().map(({ aid }) => aid)]),
        });
      })
      .unref();
  }

  /** Chooses a node for a queued task and starts it there, trying the suitable nodes in order. */
  async #begin(id: string): Promise<void> {
    const asked = this.#asked.get(id);
    assert(asked !== undefined, 'what begins was asked for');
    const { order, wish, task } = asked;
    const refusals: Fault[] = [];
    try {
      const choice = await this.#parts.launcher.place(wish, order.command);
      let isFull = false;
      const lostBy = this.#lostBy.get(task);
      for (const { node } of choice.ranked.toSorted(
        (a, b) => Number(a.node.aid === lostBy) - Number(b.node.aid === lostBy),
      )) {
        if ((node.busyPercent ?? 0) >= LIMITS.fullPercent) {
          isFull = true;
          continue;
        }
        this.#step({ kind: 'try', id, node: node.aid });
        await this.#file.confirmed();
        const revocation = this.#revocationOf(id);
        if (revocation !== undefined) this.withdraw(id, revocation);
        // A task is not sent once the queue file is closed, because the agent's next start would send it again.
        if (task.isOver || this.#isClosed) return this.#answer(id, choice);
        try {
          if (await this.#parts.launcher.start(node, { ...order, attempt: task.view.attempt }, task)) {
            this.#step({ kind: 'begun', id });
            this.#answer(id, choice);
            if (task.isOver) await this.#parts.launcher.stop(node, id);
            else if (!node.self) this.#follow(node.aid, task);
            return;
          }
          isFull = true;
        } catch (error) {
          if (!isFault(error)) throw error;
          // A node that did not respond is treated as full: its link will either return, or the node will soon count as
          // offline.
          if (isUnanswered(error)) isFull = true;
          else refusals.push(error);
        }
      }
      if (!isFull)
        throw new Fault(
          ERROR_CODE.noNodeAcceptsTask,
          refusals.map(({ message }) => message).join('; '),
          refusals[0] && { next: refusals[0] },
        );
      this.#step({ kind: 'no-room', id });
      await this.#file.confirmed();
      this.#answer(id, choice);
      return;
    } catch (error) {
      if (!isFault(error)) throw error;
      const waiter = this.#waiters.get(id);
      if (waiter !== undefined) {
        // The caller is still waiting: it gets the error, and the task is forgotten.
        this.#waiters.delete(id);
        this.#step({ kind: 'over', id });
        this.#forget(id);
        waiter.reject(error);
        return;
      }
    }
    this.#step({ kind: 'no-room', id });
  }

  #answer(id: string, choice: Choice): void {
    this.#waiters.get(id)?.resolve(choice);
    this.#waiters.delete(id);
  }

  /** Tracks a task in memory until it ends, and then saves it in the result store. */
  #watch(task: Task): void {
    const { id } = task.view;
    this.#parts.results.add(task);
    if (this.#asked.get(id)?.operator !== undefined) this.#watchRights(task);
    void task.over.then(async () => {
      if (this.#isClosed && this.#file.has(id)) return; // the next start handles it
      this.#step({ kind: 'over', id });
      if (!this.#queue.entries.some(({ job }) => job.id === id)) this.#asked.delete(id);
      await this.#parts.results.keep(task);
    });
  }

  /**
   * Cancels a task when the operator who submitted it loses their rights. The submitting node must check this, because
   * the node that runs the task knows the operator only from a signature, which expires while the task waits and is
   * lost in a restart.
   */
  #watchRights(task: Task): void {
    const { id } = task.view;
    let hasWaited = false;
    const timer = systemClock
      .every(RIGHTS_CHECK_MS, () => {
        const isWatched = !this.#isClosed && !task.isOver && this.#asked.has(id);
        const reason = isWatched ? this.#revocationOf(id) : undefined;
        if (!isWatched) clearInterval(timer);
        if (reason === undefined || this.withdraw(id, reason) || this.#parts.stopHere(id, reason)) return;
        // The node that runs the task gets one interval to stop it by itself, so that it can record the reason.
        if (!hasWaited) {
          hasWaited = true;
          return;
        }
        clearInterval(timer);
        this.recall(task, reason).catch((error: unknown) =>
          this.#parts.log('error', `task ${id} was not cancelled: ${messageOf(error)}`),
        );
      })
      .unref();
  }

  #revocationOf(id: string): string | undefined {
    const operator = this.#asked.get(id)?.operator;
    return operator && this.#parts.revocationOf?.(operator);
  }

  /** Resumes a task that a restart interrupted. */
  #resume(id: string, node: string | null, attempt: number): void {
    const { results, peers } = this.#parts;
    const task = this.#asked.get(id)?.task;
    if (task === undefined) return;
    if (results.has(id)) return void setImmediate(() => this.#step({ kind: 'over', id })); // it finished, but the queue file was not updated
    task.move({ attempt });
    if (node !== null) task.move({ state: 'running', node: { aid: node, name: peers.nameOf(node) } });
    this.#watch(task);
    if (node === this.#parts.peers.self.aid)
      setImmediate(() => this.#lose(id, interrupted('this node restarted while running it')));
    else if (node !== null) this.#follow(node, task);
  }

  #follow(node: string, task: Task): void {
    const { id } = task.view;
    follow(this.#parts.peers, node, task)
      .then((lost) => {
        if (lost !== null) this.#lose(id, lost);
      })
      .catch((error: unknown) => {
        this.#parts.log('error', `lost track of task ${id}: ${messageOf(error)}`);
      });
  }

  #lose(id: string, reason: string): void {
    this.#lost.set(id, reason);
    this.#step({ kind: 'lost', id });
    this.#lost.delete(id);
  }

  #tell(event: QueueEvent): void {
    const task = this.#asked.get(event.id)?.task;
    if (event.kind === 'refused' || task === undefined) return;
    const node = this.#parts.peers.nameOf(event.node);
    const untold = this.#recalled.get(task);
    if (untold !== undefined) return task.end(untold);
    if (event.kind === 'unknown')
      return giveUp(task, this.#lost.get(event.id) ?? `${node} is offline, as are all nodes that ran it before`);
    this.#lostBy.set(task, event.node);
    task.move({ state: 'waiting', node: this.#parts.peers.self, attempt: event.attempt });
    const text = `${node} is offline: restarting '${programOf(task.view.command)}' on another node`;
    this.#parts.peers.mesh.record({
      code: 'TASK_AGAIN',
      severity: 'notice',
      text,
      data: { task: event.id, node: event.node, attempt: event.attempt },
    });
  }

  async #dismiss(id: string, node: string, attempt: number, ends: boolean): Promise<void> {
    const { peers } = this.#parts;
    // No message is needed for this node: it loses an attempt only when its agent restarts, which has ended that
    // attempt.
    const heard = await (node === peers.self.aid
      ? Promise.resolve({})
      : peers.ask(node, 'task.dismiss', { id, attempt, ends }).catch(notAnswered));
    if (heard !== null) this.#step({ kind: 'dismissed', id, node, attempt });
  }

  #forget(id: string): void {
    this.#asked.delete(id);
    this.#waiters.delete(id);
    this.#parts.results.forget(id);
  }
}

function fullQueue({ why, retryAfterMs }: Extract<QueueEvent, { kind: 'refused' }>, waiting: number): Fault {
  const retry = `retry after ${formatDuration(retryAfterMs)}`;
  return new Fault(
    ERROR_CODE.taskQueueFull,
    why === 'full'
      ? `${String(waiting)} tasks are queued on this node; ${retry}`
      : `too many of your tasks are queued on this node; ${retry}`,
  );
}
