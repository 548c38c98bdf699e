/** Chooses a node for a task and starts the task there, locally or remotely. Queueing is left to the dispatcher. */
import type { Spans } from '#agent/platform/health/telemetry.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Choice } from '#mesh/routing/choose.ts';
import type { NodeFacts } from '#mesh/routing/node-facts.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import type { ResponseOf } from './public/messages.ts';
import type { TaskServer } from './task-server.ts';
import { isUnanswered, mostTrusted, notAnswered, type Peers } from './public/peers.ts';
import { type AskBusy, place, placeSet, type SetConstraints, type PlacementConstraints } from './placement.ts';
import type { Runner } from './runner.ts';
import { type Party, type Task, type TaskOrder, withoutProof } from './public/task.ts';

interface Parts {
  readonly peers: Peers;
  readonly runner: Runner;
  readonly server: TaskServer;
  readonly spans?: Spans | undefined;
  /** Whether this node is draining. */
  readonly isDraining: () => boolean;
}

export class Launcher {
  readonly #peers: Peers;
  readonly #runner: Runner;
  readonly #server: TaskServer;
  readonly #spans: Spans | undefined;
  readonly #isDraining: () => boolean;

  constructor({ peers, runner, server, isDraining, spans }: Parts) {
    this.#spans = spans;
    this.#peers = peers;
    this.#runner = runner;
    this.#server = server;
    this.#isDraining = isDraining;
  }

  /** The best nodes for the task, with their load. */
  place(constraints: PlacementConstraints, command: readonly string[], mayBeHere = true): Promise<Choice> {
    return place(this.#peers.status(), constraints, command.join('\0'), this.#askBusy(mayBeHere));
  }

  placeSet(constraints: SetConstraints): Promise<Choice> {
    return placeSet(this.#peers.status(), constraints, this.#askBusy(true));
  }

  #askBusy(mayBeHere: boolean): AskBusy {
    return async ({ aid, self }, withinMs = LIMITS.askedMsMax) => {
      if (self) return mayBeHere && !this.#isDraining() ? this.#runner.busyPercent : null;
      return this.#peers.ask(aid, 'task.busy?', {}, withinMs).then(({ percent }) => percent, notAnswered);
    };
  }

  /**
   * Starts a task on a node. Returns true if the task has or may have started, and false if the node is full. Throws if
   * it definitely did not start for another reason.
   */
  async start({ aid, name, self }: NodeFacts, order: TaskOrder, task: Task): Promise<boolean> {
    const node: Party = { aid, name };
    if (self) {
      try {
        await this.#server.start(order, node, task);
      } catch (error) {
        if (isFault(error, ERROR_CODE.taskLimitReached)) return false;
        throw error;
      }
      void task.over.then(() => this.#copyElsewhere(order.id));
    } else if (!(await this.#startAt(aid, order))) return false;
    task.move({ state: 'running', node, startedAt: systemClock.wall(), position: null });
    return true;
  }

  /** Stops a task that was cancelled while it was being sent. */
  async stop({ aid, name, self }: NodeFacts, id: string): Promise<void> {
    if (self) await this.#server.cancel(id, name);
    else await this.#peers.ask(aid, 'task.cancel', { id }).catch(notAnswered);
  }

  async #startAt(aid: string, order: TaskOrder): Promise<boolean> {
    const end = this.#spans?.begin(order.id, 'send', aid);
    try {
      const { task } = await this.#send(aid, order);
      end?.(task === null ? 'busy' : 'accepted');
      return task !== null;
    } catch (error) {
      end?.(isUnanswered(error) ? 'no response' : 'refused');
      if (!isUnanswered(error)) throw error;
      // The order may have arrived even without a response.
      if ((await this.#isKnownAt(aid, order.id)) === false) throw error;
      return true;
    }
  }

  #send(aid: string, order: TaskOrder): Promise<ResponseOf<'task.start'>> {
    return this.#peers.ask(aid, 'task.start', order.proof === undefined ? withoutProof(order) : order);
  }

  /**
   * Returns whether a node has a task, or null if the node does not respond even after a wait for its link to return. A
   * node that does not have the task by now will never start it.
   */
  async #isKnownAt(aid: string, id: string): Promise<boolean | null> {
    const question = { id, offset: 0, bytesMax: 0, waitMs: 0 };
    for (let left = LIMITS.askAgainMax; left > 0; left -= 1) {
      const known = await this.#peers
        .read(aid, question, LIMITS.askedMsMax)
        .then(({ task }) => task !== null, notAnswered);
      if (known !== null) return known;
      await systemClock.sleep(LIMITS.askedMsMax);
    }
    return null;
  }

  /**
   * Asks the most trusted peer to copy a task's result. A task that ran on its submitting node would otherwise have
   * only one copy.
   */
  async #copyElsewhere(id: string): Promise<void> {
    const [keeper] = mostTrusted(this.#peers.online().filter((node) => !isRemote(node)));
    if (keeper !== undefined)
      await this.#peers.ask(keeper.aid, 'task.copy', { id }, LIMITS.waitMsMax).catch(notAnswered);
  }
}
