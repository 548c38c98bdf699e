/**
 * Places, follows and stores the tasks submitted at this node, and finds any result in the mesh by its ID. The task server handles members' requests. Loaded on
 * first use.
 */
import { randomBytes } from 'node:crypto';
import { withoutNewcomers } from '#agent/platform/peers/newcomers.ts';
import { factsOf, select } from '#agent/platform/peers/selection.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';
import type { Spans } from '#agent/platform/health/telemetry.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { SECOND } from '#core/time/time.ts';
import type { Federation } from '#mesh/driver/federation.ts';
import { missesOf } from '#mesh/routing/choose.ts';
import type { NodeFacts } from '#mesh/routing/node-facts.ts';
import type { RunAllRequest, RunAllAnswer } from './public/run-all-request.ts';
import { attachInput, attachOutput, awaitResult, mergeOutputs, type SharedOutput, type TaskResult } from './attach.ts';
import type { TaskOutput } from './public/task-output.ts';
import { Dispatcher, type SchedulingOptions } from './dispatcher.ts';
import type { SkillProvider, StoreAttacher } from './execution.ts';
import type { Access } from './grants.ts';
import { follow, giveUp } from './follower.ts';
import { ResultHandOver } from './hand-over.ts';
import { Launcher } from './launcher.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { traceTask } from './task-spans.ts';
import { type RightsWatcher, TaskServer } from './task-server.ts';
import { isUnanswered, notAnswered, Peers, type TaskMesh } from './public/peers.ts';
import {
  fitting,
  type PlacementView,
  placementView,
  type SetConstraints,
  type PlacementConstraints,
} from './placement.ts';
import { queuePath, type Submitter } from './queue-file.ts';
import { Runner } from './runner.ts';
import { ResultStore } from './result-store.ts';
import { SiteClient, type SiteOffer } from './site-client.ts';
import type { Skills } from './skills.ts';
import type { TaskStorage } from './storage.ts';
import {
  type Cancelled,
  copyOf,
  interrupted,
  isInterrupted,
  newTask,
  type Party,
  type Task,
  type TaskOrder,
  type TaskView,
} from './public/task.ts';
import type { Launch } from '#agent/platform/workloads/workloads.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { runAnswer, taskReading } from './public/outputs.ts';

export interface TasksOptions {
  readonly mesh: TaskMesh;
  readonly federation?: Federation;
  readonly streams: StreamClient;
  readonly spans?: Spans;
  readonly folder: string;
  readonly launcher: () => Promise<Launch>;
  readonly skills?: Skills;
  readonly providedSkills?: SkillProvider;
  readonly attachStore?: StoreAttacher;
  /** Called with each order from another node. */
  readonly onOrder?: (order: TaskOrder, from: string) => void;
  readonly watchRights?: RightsWatcher;
  readonly revocationOf?: (operator: Submitter) => string | undefined;
  /** Returns the grant and secrets that a task may use. Throws if the task claims a grant that it does not have. */
  readonly accessFor?: ((order: TaskOrder, from: string) => Promise<Access>) | undefined;
  /** True if this node runs tasks for other nodes (the setting `tasks`). */
  readonly isOpen: boolean;
  /** The most tasks of one user that run at once. */
  readonly runningPerOwnerMax: number;
  /** Whether this node is draining. */
  readonly isDraining: () => boolean;
  readonly storage: TaskStorage;
  readonly log: Log;
}

/** A user's request to run one task. */
export type RunRequest = Omit<TaskOrder, 'id' | 'attempt'> &
  PlacementConstraints &
  SchedulingOptions & { readonly dryRun: boolean; readonly federated?: 'offload' | 'any' | undefined };

/** The response to a run request: the ranked nodes, and the started or queued task. `task` is null in a dry run. */
export type RunAnswer = JsonOf<typeof runAnswer>;

/** The task, and its output from the requested offset. */
export type TaskReading = JsonOf<typeof taskReading>;

export class Tasks {
  readonly server: TaskServer;
  readonly handOver: ResultHandOver;
  readonly #peers: Peers;
  readonly runner: Runner;
  readonly #results: ResultStore;
  readonly #launcher: Launcher;
  readonly #dispatcher: Dispatcher;
  readonly #sites: SiteClient | undefined;
  readonly #log: Log;
  /**
   * The options are kept because `isOpen` and `runningPerOwnerMax` follow the configuration, and must be read on each
   * use.
   */
  readonly #options: TasksOptions;
  readonly #sweeping: NodeJS.Timeout;
  /**
   * Tasks recovered after a restart whose node could not be reached. They are listed as unknown until that node is
   * back.
   */
  readonly #unconfirmed = new WeakSet<Task>();

  constructor(options: TasksOptions) {
    const { accessFor, mesh, streams, spans, folder, launcher, skills, isDraining, log } = options;
    this.#peers = new Peers(mesh, streams);
    this.#sites = options.federation && new SiteClient(options.federation, this.#peers);
    this.runner = new Runner(launcher, skills, options.providedSkills, options.attachStore);
    this.#results = new ResultStore(
      folder,
      options.storage,
      log,
      (task) => spans && traceTask(spans, task, this.#peers.self.aid),
    );
    this.#log = log;
    this.#options = options;
    const peers = this.#peers;
    const runner = this.runner;
    const results = this.#results;
    this.server = new TaskServer({
      peers,
      runner,
      results,
      get isOpen() {
        return options.isOpen;
      },
      isDraining,
      accessFor,
      onOrder: options.onOrder,
      watchRights: options.watchRights,
      withdraw: (id, reason) => this.#dispatcher.withdraw(id, reason),
      recall: (task, reason) => this.#clientOf(task)?.cancel(task, reason) ?? this.#dispatcher.recall(task, reason),
    });
    this.handOver = new ResultHandOver(peers, results);
    this.#launcher = new Launcher({ peers, runner, server: this.server, isDraining, spans });
    this.#dispatcher = new Dispatcher({
      peers,
      launcher: this.#launcher,
      results,
      path: queuePath(folder),
      storage: options.storage,
      revocationOf: options.revocationOf,
      stopHere: (id, reason) => runner.stop(id, 'cancelled', reason),
      get runningPerOwnerMax() {
        return options.runningPerOwnerMax;
      },
      log,
    });
    for (const view of results.unfinished) if (!results.has(view.id)) this.#recover(view);
    this.#sweeping = systemClock
      .every(LIMITS.sweepMs, () => {
        this.#results.sweep();
      })
      .unref();
    this.#results.sweep();
  }

  async run(
    { needs, prefers, on, holders, dryRun, owner, priority, repeatable, federated, ...rest }: RunRequest,
    operator?: Submitter,
  ): Promise<RunAnswer> {
    const wish = { needs, prefers, on, ...(holders && { holders }) };
    const order = { ...rest, id: newId(), attempt: 1 };
    const mayLeave = federated !== undefined || (on !== null && this.#sites?.named(on) !== undefined);
    const offer = mayLeave ? await this.#siteOffer(order, wish, federated) : undefined;
    if (offer !== undefined) return this.#runOnSite(offer, order, needs, dryRun);
    if (dryRun) return { placement: placementView(await this.#launcher.place(wish, order.command)), task: null };
    if (repeatable && order.input)
      throw new Fault(
        ERROR_CODE.invalidTask,
        'a --repeatable task cannot read standard input, because it could not be replayed',
      );
    const { choice, task } = await this.#dispatcher.submit({ order, wish, operator }, { owner, priority, repeatable });
    return { placement: placementView(choice), task: task.view };
  }

  /**
   * Returns a federated mesh's offer to run the task, or undefined if the task stays in this mesh. Unless another mesh
   * is named, this mesh's own nodes come first.
   */
  async #siteOffer(
    order: TaskOrder,
    wish: PlacementConstraints,
    federated: RunRequest['federated'],
  ): Promise<SiteOffer | undefined> {
    if (wish.on !== null) {
      const site = this.#sites?.named(wish.on);
      return site && this.#sites?.offer(site, order, wish.needs);
    }
    try {
      fitting(this.#peers.status(), wish, '');
      return undefined;
    } catch (error) {
      if (!isFault(error, ERROR_CODE.noNodeMeetsRequirements)) throw error;
      return federated && this.#sites?.choose(federated, order, wish.needs);
    }
  }

  #runOnSite({ epoch, timeoutMs, ...site }: SiteOffer, order: TaskOrder, needs: string, dryRun: boolean): RunAnswer {
    const placement = {
      candidates: [{ ...site, score: 0, merits: {}, busyPercent: null }],
      fitting: 1,
      deciding: `a federated mesh, which allows ${formatDuration(timeoutMs)}`,
    };
    if (dryRun) return { placement, task: null };
    const task = newTask({ ...order, storedBytesMax: undefined }, this.#peers.self);
    task.move({ node: site });
    this.#followOnSite(task, { order, needs, epoch });
    return { placement, task: task.view };
  }

  /**
   * Follows a task that another node has submitted to a federated mesh. Does nothing if this node has the task, or if
   * `runsOn` is no such mesh.
   */
  async followOnSite(id: string, runsOn: string): Promise<void> {
    const site = this.#sites?.named(runsOn);
    if (site === undefined || (await this.#results.get(id)) !== undefined || this.#results.has(id)) return;
    const task = newTask({ id, command: [], attempt: 1 }, this.#peers.self);
    task.move({ state: 'running', node: { aid: site.aid, name: site.name } });
    this.#followOnSite(task);
  }

  #followOnSite(task: Task, start?: Parameters<SiteClient['run']>[1]): void {
    this.#results.add(task);
    void task.over.then(() => this.#results.keep(task));
    this.#sites?.run(task, start).catch((error: unknown) => giveUp(task, messageOf(error)));
  }

  /** Returns the client for federated meshes if the task runs on such a mesh, otherwise undefined. */
  #clientOf({ view }: Task): SiteClient | undefined {
    return this.#sites?.named(view.node.aid) && this.#sites;
  }

  /** Selects the best nodes for a command without running it. */
  async placeSet(wish: SetConstraints): Promise<PlacementView> {
    return placementView(await this.#launcher.placeSet(wish));
  }

  /**
   * Starts a command on every node that meets `needs`. Nodes not trusted with work are included only if the request
   * names them or sets a trust term.
   */
  async runAll({ needs, on, among, ...order }: RunAllRequest): Promise<RunAllAnswer> {
    const site = on.find((name) => this.#sites?.named(name) !== undefined);
    if (site !== undefined)
      throw new Fault(ERROR_CODE.invalidTask, `${site} is another mesh, and --all runs only in this one`);
    const isTrustAsked = on.length > 0 || /(^|[\s,])trust>?=/.test(needs);
    const selected = select(this.#peers.mesh.status(), { needs, on });
    const nodes = (isTrustAsked ? selected : withoutNewcomers(selected))
      .filter(({ aid }) => among === null || among.includes(aid))
      .map(factsOf);
    const begun = await Promise.all(
      nodes.map(async (node): Promise<TaskView | RunAllAnswer['refused'][number]> => {
        const { aid, name } = node;
        if (!node.online) return { aid, name, why: 'offline', isSilent: true };
        if (!node.trusted && !isTrustAsked) return { aid, name, why: missesOf(node, []).join(', '), isSilent: false };
        try {
          const ownFolder = order.toStore === undefined ? {} : { toStore: `${order.toStore}${name}/` };
          return (await this.#startOn(node, { ...order, ...ownFolder, id: newId(), attempt: 1 })).view;
        } catch (error) {
          if (!isFault(error)) throw error;
          return { aid, name, why: error.message, isSilent: isUnanswered(error) };
        }
      }),
    );
    return { tasks: begun.filter((one) => 'id' in one), refused: begun.filter((one) => 'why' in one) };
  }

  /** Starts a task for a federated mesh, only on nodes that are trusted with work and accept other nodes' tasks. */
  async runFor(order: TaskOrder, needs = ''): Promise<Task> {
    const { ranked } = await this.#launcher.place(
      { needs, prefers: '', on: null },
      order.command,
      this.#options.isOpen,
    );
    const refusals: Fault[] = [];
    for (const { node } of ranked) {
      try {
        return await this.#startOn(node, { ...order, isGuest: true });
      } catch (error) {
        if (!isFault(error)) throw error;
        refusals.push(error);
      }
    }
    const isFull = refusals.some(({ code }) => code === ERROR_CODE.taskLimitReached);
    throw new Fault(
      isFull ? ERROR_CODE.taskLimitReached : ERROR_CODE.noNodeAcceptsTask,
      refusals.map(({ message }) => message).join('; '),
    );
  }

  /** Long-polls for output beyond `offset`. */
  async read(number: string, offset: number, waitMs: number): Promise<TaskReading> {
    const task = await this.find(number);
    await task.beyond(offset, waitMs);
    const output = task.transcript.read(offset, LIMITS.pieceBytesLocal);
    return { task: task.view, output: Buffer.from(output).toString('base64') };
  }

  async *output(number: string, isLive: boolean, signal: AbortSignal): AsyncGenerator<TaskOutput> {
    const task = await this.find(number);
    yield* attachOutput(this.#peers, task, isLive && this.#clientOf(task) === undefined, signal);
  }

  outputs(numbers: readonly string[], signal: AbortSignal): AsyncIterable<SharedOutput> {
    return mergeOutputs(numbers, (number) => this.output(number, false, signal));
  }

  async result(number: string, signal: AbortSignal): Promise<TaskResult> {
    return awaitResult(await this.find(number), signal);
  }

  async input(number: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    const task = await this.find(number);
    await (this.#clientOf(task)?.input(task, chunks, signal) ?? attachInput(this.#peers, task, chunks, signal));
  }

  /** Writes standard input to a task submitted here. If it returns false, the caller must retry. */
  async write(id: string, offset: number, data: Uint8Array | null): Promise<boolean> {
    const task = await this.find(id);
    const client = this.#clientOf(task);
    if (client !== undefined) return client.write(task, offset, data);
    if (task.view.state === 'waiting') await task.beyond(Infinity, SECOND);
    const { node, state } = task.view;
    if (state === 'waiting') return false;
    if (node.aid === this.#peers.self.aid) return this.runner.write(id, offset, data);
    return (await this.#peers.ask(node.aid, 'task.write', { id, offset, data })).taken;
  }

  /** Cancels a task anywhere and waits until it has stopped. If its node is unreachable, the submitting node delivers the cancellation later. */
  async cancel(number: string): Promise<Cancelled> {
    const { id, node, by } = (await this.find(number)).view;
    const { aid, name } = this.#peers.self;
    if (by.aid === aid || node.aid === aid) {
      const { task, unreached } = await this.server.cancel(id, name);
      if (task !== null) return { task, unreached };
    }
    const told = this.#cancelAt(node, id);
    // If the task's node fails now, the submitter must learn of the cancellation before it restarts the task elsewhere.
    await Promise.race([told, systemClock.sleep(SECOND / 2)]);
    const [there, asker] = await Promise.all([told, by.aid === node.aid ? told : this.#cancelAt(by, id)]);
    const task = asker?.task ?? there?.task ?? null;
    if (task !== null) return { task, unreached: asker?.unreached ?? [] };
    if (there !== null) throw new Fault(ERROR_CODE.taskNotFound, `${node.name} no longer has task ${id}`);
    throw new Fault(
      ERROR_CODE.noLinkToPeer,
      `neither ${node.name}, which runs it, nor ${by.name}, which submitted it, can be reached: task ${id} was not cancelled`,
    );
  }

  async #cancelAt({ aid }: Party, id: string): Promise<Cancelled<TaskView | null> | null> {
    const isThere = this.#peers.isOnline(aid);
    return isThere ? this.#peers.ask(aid, 'task.cancel', { id }).catch(notAnswered) : null;
  }

  list(): readonly TaskView[] {
    return this.#results.list();
  }

  /** Kills the processes that the previous agent left behind. */
  async killOrphans(): Promise<void> {
    await this.#options.launcher();
  }

  async close(): Promise<void> {
    clearInterval(this.#sweeping);
    this.#peers.isClosed = true;
    this.#dispatcher.close();
    await this.runner.close();
    await this.#results.close();
  }

  async #startOn(node: NodeFacts, order: TaskOrder): Promise<Task> {
    if (this.#results.has(order.id)) throw new Fault(ERROR_CODE.invalidTask, `task ID ${order.id} is already in use`);
    const task = newTask(order, this.#peers.self);
    if (!(await this.#launcher.start(node, order, task)))
      throw new Fault(ERROR_CODE.taskLimitReached, `${node.name} has no free task slot`);
    if (node.self) {
      this.#results.add(task);
      void task.over.then(() => this.#results.keep(task));
    } else this.#mirror(node.aid, task);
    return task;
  }

  /**
   * Recovers a task that was running when the previous agent stopped. A task that ran here is recorded as interrupted;
   * a task that ran elsewhere is followed again.
   */
  #recover(view: TaskView): Task {
    const task = copyOf({ ...view, reason: null }, systemClock.wall());
    if (this.#clientOf(task) !== undefined) {
      this.#followOnSite(task);
      return task;
    }
    const { aid, name } = view.node;
    const settle = async (lost: string | null): Promise<void> => {
      if (lost !== null) giveUp(task, lost);
      if (lost === null || isInterrupted(task.view)) await this.#results.keep(task);
      else this.#unconfirmed.add(task);
    };
    this.#results.add(task);
    const settled =
      aid === this.#peers.self.aid
        ? settle(interrupted(`${name} lost power or restarted while running it`))
        : follow(this.#peers, aid, task).then(settle);
    settled.catch((error: unknown) => this.#log('error', `task ${view.id} cannot be recovered: ${messageOf(error)}`));
    return task;
  }

  #mirror(source: string, task: Task, isCopy = false): void {
    this.#results.add(task, isCopy);
    follow(this.#peers, source, task, { isCopy })
      .then(async (lost) => {
        if (this.#peers.isClosed) return;
        if (lost !== null) giveUp(task, lost);
        // An interrupted copy is dropped, and another node is asked next time.
        if (isCopy && lost !== null) this.#results.forget(task.view.id);
        else await this.#results.keep(task);
      })
      .catch((error: unknown) => {
        this.#log('error', `lost track of task ${task.view.id}: ${messageOf(error)}`);
      });
  }

  /**
   * Returns the first member that reports having the task, without waiting for unresponsive members. Nodes not trusted
   * with work could lie, so they are asked last. Throws if no member has it.
   */
  async #firstWith(id: string): Promise<{ readonly aid: string; readonly task: TaskView }> {
    const refusals: string[] = [];
    const online = this.#peers.online();
    const question = { id, offset: 0, bytesMax: 0, waitMs: 0 };
    for (const isAble of [true, false]) {
      const asked = online.filter(({ trust }) => (trust?.may.includes('receive-workloads') === true) === isAble);
      const questions = asked.map(async ({ aid }) => {
        const { task } = await this.#peers.read(aid, question);
        if (task === null) throw new Fault(ERROR_CODE.taskNotFound, '');
        return { aid, task };
      });
      try {
        const found = await Promise.any(questions);
        const { by } = found.task;
        if (found.aid === by.aid || !asked.some(({ aid }) => aid === by.aid)) return found;
        // The submitting node is authoritative, because the task may have moved.
        const last = await this.#peers.read(by.aid, question).catch(notAnswered);
        return last === null || last.task === null ? found : { aid: by.aid, task: last.task };
      } catch (error) {
        if (!(error instanceof AggregateError)) throw error;
        for (const each of error.errors) {
          if (!isFault(each)) throw each;
          if (each.message !== '') refusals.push(each.message);
        }
      }
    }
    throw new Fault(
      ERROR_CODE.taskNotFound,
      [`no node has task ${id} (${String(online.length)} queried)`, ...refusals.slice(0, 3)].join('; '),
    );
  }

  /** Finds a task by its ID or by a locally known prefix; otherwise asks every member. */
  async find(number: string): Promise<Task> {
    const known = number.length === 16 ? [] : this.#results.list().filter(({ id }) => id.startsWith(number));
    if (known.length > 1)
      throw new Fault(
        ERROR_CODE.taskNotFound,
        `${String(known.length)} task IDs start with ${number}; give more digits`,
      );
    const here = await this.#results.get(known[0]?.id ?? number);
    if (here !== undefined)
      return this.#unconfirmed.has(here) && this.#peers.isOnline(here.view.node.aid) ? this.#recover(here.view) : here;
    if (number.length !== 16)
      throw new Fault(
        ERROR_CODE.taskNotFound,
        `no task ID on this node starts with ${number}; give all 16 digits to search other nodes`,
      );
    const found = await this.#firstWith(number);
    const copy = copyOf(found.task, systemClock.wall());
    this.#mirror(found.aid, copy, true);
    return copy;
  }
}

function newId(): string {
  return randomBytes(8).toString('hex');
}
