/** Handles other members' requests about tasks. */
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { STREAM_LIMITS } from '#mesh/streams/limits.ts';
import { type ResponseOf, MESSAGES, type RequestOf, type TaskMethod } from './public/messages.ts';
import type { Access } from './grants.ts';
import { follow } from './follower.ts';
import { notAnswered, type Peers } from './public/peers.ts';
import type { Runner } from './runner.ts';
import type { ResultStore } from './result-store.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import {
  type Cancelled,
  copyOf,
  isInterrupted,
  isOver,
  newTask,
  type Party,
  type Task,
  type TaskOrder,
  type TaskView,
} from './public/task.ts';
import { programOf } from './public/program.ts';

const FOLLOW_BYTES = STREAM_LIMITS.chunkBytes;

export type RightsWatcher = (order: TaskOrder, from: string, onEnd: (reason: string) => void) => () => void;

interface Parts {
  readonly peers: Peers;
  readonly runner: Runner;
  readonly results: ResultStore;
  /** Cancels a queued task. Returns false if it is not queued here. */
  readonly withdraw: (id: string, reason: string) => boolean;
  /** Cancels a task that was submitted here and runs elsewhere. Returns the unreachable nodes. */
  readonly recall: (task: Task, reason: string) => Promise<readonly Party[]>;
  /** Called with each order from another node. */
  readonly onOrder?: ((order: TaskOrder, from: string) => void) | undefined;
  /** Calls `onEnd` if the submitter loses their rights, until the returned function is called. */
  readonly watchRights?: RightsWatcher | undefined;
  /** Returns the grant and secrets that a task may use. Throws if the task claims a grant that it does not have. */
  readonly accessFor?: ((order: TaskOrder, from: string) => Promise<Access>) | undefined;
  /** True if this node runs tasks for other nodes (the setting `tasks`). */
  readonly isOpen: boolean;
  /** Returns whether this node is draining, in which case it starts no tasks. */
  readonly isDraining: () => boolean;
}

type Handlers = {
  readonly [Method in TaskMethod]: (
    request: RequestOf<Method>,
    from: string,
  ) => Promise<ResponseOf<Method>> | ResponseOf<Method>;
};

export class TaskServer {
  readonly #parts: Parts;
  readonly #handlers: Handlers;
  readonly #copying = new Set<string>();
  /** Tasks that are starting. Requests about them wait until the start succeeds or fails. */
  readonly #starting = new Map<string, Promise<unknown>>();

  constructor(parts: Parts) {
    this.#parts = parts;
    const { runner, results } = parts;
    this.#handlers = {
      'task.busy?': () => {
        this.#refuseWhereClosed();
        this.#refuseWhileDraining();
        return { percent: runner.busyPercent };
      },
      'task.start': async (order, from) => {
        parts.onOrder?.(order, from);
        this.#refuseWhereClosed();
        const starting = this.start(order, this.#party(from));
        this.#starting.set(order.id, starting);
        try {
          return { task: (await starting).view };
        } catch (error) {
          if (isFault(error, ERROR_CODE.taskLimitReached)) return { task: null };
          throw error;
        } finally {
          this.#starting.delete(order.id);
        }
      },
      'task.read?': async ({ id, offset, bytesMax, waitMs }) => {
        await this.#starting.get(id)?.catch(notAnswered);
        const task = results.inMemory(id);
        if (task === undefined)
          return (await results.read(id, offset, bytesMax)) ?? { task: null, output: new Uint8Array(0) };
        if (bytesMax > 0) await task.beyond(offset, waitMs);
        return { task: task.view, output: task.transcript.read(offset, bytesMax) };
      },
      'task.write': async ({ id, offset, data }) => ({ taken: await runner.write(id, offset, data) }),
      'task.cancel': ({ id }, from) => this.cancel(id, this.#party(from).name),
      'task.copy': async ({ id }, from) => {
        if (this.#copying.size >= LIMITS.copiesMax)
          throw new Fault(
            ERROR_CODE.taskLimitReached,
            `${String(LIMITS.copiesMax)} results are already being copied to this node`,
          );
        if (results.has(id) || this.#copying.has(id)) return {};
        this.#copying.add(id);
        try {
          await this.#copy(id, from);
        } finally {
          this.#copying.delete(id);
        }
        return {};
      },
      'task.dismiss': async ({ id, attempt, ends }, from) => {
        await this.#dismiss(id, attempt, ends, from);
        return {};
      },
    };
  }

  async answer<Method extends TaskMethod>(method: Method, body: Uint8Array, from: string): Promise<Uint8Array> {
    return encodeMessage(
      await this.#handlers[method](decodeMessage(MESSAGES[method].request, body) as RequestOf<Method>, from),
    ); // the schema of this very method
  }

  /**
   * Yields a task's state and new output on every change, and at least every `waitMsMax`, until the task is over and
   * all stored output is sent.
   */
  async *follow(id: string, start: number, from: string): AsyncGenerator<ResponseOf<'task.read?'>> {
    for (let offset = start; ;) {
      const update = await this.#handlers['task.read?'](
        { id, offset, bytesMax: FOLLOW_BYTES, waitMs: LIMITS.waitMsMax },
        from,
      );
      offset += update.output.length;
      yield update;
      if (update.task === null || (isOver(update.task) && offset >= update.task.outputBytes)) return;
      // Waits briefly for more output, so that not every small write of the command becomes a message.
      if (update.output.length > 0)
        await this.#parts.results.inMemory(id)?.beyond(offset + FOLLOW_BYTES - 1, LIMITS.coalesceMs);
    }
  }

  async #copy(id: string, from: string): Promise<void> {
    const { peers, results } = this.#parts;
    const { task: view } = await peers.read(from, { id, offset: 0, bytesMax: 0, waitMs: 0 });
    if (view === null) return;
    const copy = copyOf(view, systemClock.wall());
    if ((await follow(peers, from, copy, { isCopy: true, msMax: LIMITS.copyMsMax })) !== null || results.has(id))
      return;
    results.add(copy);
    await results.keep(copy);
  }

  /** Runs the task here. `task` is given if this node submitted it and already tracks it. */
  async start(order: TaskOrder, by: Party, task?: Task): Promise<Task> {
    this.#refuseWhileDraining();
    const { runner, results, peers } = this.#parts;
    const { id, command } = order;
    if (task === undefined) await this.#makeRoom(order, by);
    const own = task ?? newTask(order, by);
    const access =
      order.isSkill === true || order.grantToken !== undefined
        ? await this.#parts.accessFor?.(order, by.aid)
        : undefined;
    await runner.start({ ...order, ...access }, own);
    void own.over.then(this.#parts.watchRights?.(order, by.aid, (reason) => runner.stop(id, 'cancelled', reason)));
    own.move({ state: 'running', node: peers.self, startedAt: systemClock.wall(), position: null });
    if (task === undefined) {
      results.add(own);
      void own.over.then(() => results.keep(own));
    }
    const text = `${by.name} started a task on this node: ${programOf(command)}`;
    peers.mesh.record({ code: 'TASK_STARTED', severity: 'info', text, data: { task: id, by: by.aid } });
    return own;
  }

  /**
   * Stops and forgets an earlier attempt of a task, so that its submitter can start a later attempt here. Throws for
   * any other reuse of the ID, which would overwrite a result.
   */
  async #makeRoom({ id, attempt }: TaskOrder, by: Party): Promise<void> {
    const { runner, results } = this.#parts;
    const former = await results.get(id);
    if (former === undefined) return;
    if (former.view.by.aid !== by.aid || former.view.attempt >= attempt)
      throw new Fault(ERROR_CODE.invalidTask, `task ID ${id} is already in use`);
    if (runner.stop(id, 'cancelled', 'superseded by a new attempt')) await former.over;
    results.forget(id);
  }

  /** Cancels a task that runs or was submitted here. Returns its new state, or null if it is unknown. */
  async cancel(id: string, who: string): Promise<Cancelled<TaskView | null>> {
    const { runner, results, withdraw, recall } = this.#parts;
    const task = await results.get(id);
    if (task === undefined) return { task: null, unreached: [] };
    const reason = `cancelled by ${who}`;
    if (withdraw(id, reason) || runner.stop(id, 'cancelled', reason)) await task.over;
    const unreached = await recall(task, reason);
    return { task: task.view, unreached };
  }

  /**
   * Discards the result of an attempt that its submitter has abandoned because this node did not respond for too long.
   * With `ends`, also stops the task.
   */
  async #dismiss(id: string, attempt: number, ends: boolean, from: string): Promise<void> {
    const { runner, results, peers } = this.#parts;
    const task = await results.get(id);
    if (task === undefined || task.view.attempt > attempt || task.view.by.aid !== from) return;
    const who = this.#party(from).name;
    const text = `${who} had already marked this node as lost: the result of '${programOf(task.view.command)}' is discarded`;
    peers.mesh.record({ code: 'TASK_REFUSED', severity: 'notice', text, data: { task: id, by: from, attempt } });
    if (ends) runner.stop(id, 'cancelled', text);
    if (ends || (task.isOver && !isInterrupted(task.view))) results.forget(id);
    task.end({ state: 'unknown', exitCode: null, reason: text, tookMs: null });
  }

  #refuseWhereClosed(): void {
    if (!this.#parts.isOpen)
      throw new Fault(
        ERROR_CODE.noNodeAcceptsTask,
        'this node does not run tasks for others (`tasks: false` in its configuration)',
        {
          next: inTerminal('Name another node with --on, or set `tasks` to true on that node.'),
        },
      );
  }

  #refuseWhileDraining(): void {
    if (this.#parts.isDraining())
      throw new Fault(
        ERROR_CODE.noNodeAcceptsTask,
        'this node is out of service (`robonet node drain NODE --undo` returns it to service)',
        {
          next: inTerminal('Name another node with --on.'),
        },
      );
  }

  #party(aid: string): Party {
    return { aid, name: this.#parts.peers.nameOf(aid) };
  }
}
