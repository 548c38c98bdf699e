/**
 * Finds the tasks that run or wait on a draining node and the results that exist only there, and copies those results
 * to a node that stays in service.
 */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { DRAIN_LIMITS, TASK_LIMITS as LIMITS } from './public/limits.ts';
import { mostTrusted, notAnswered, type Peers } from './public/peers.ts';
import type { ResultStore } from './result-store.ts';
import { isOver, type TaskView } from './public/task.ts';
import type { HandOver } from './public/hand-over.ts';

export class ResultHandOver implements HandOver {
  readonly #peers: Peers;
  readonly #results: ResultStore;
  /** For each result, a node that has confirmed holding it. */
  readonly #keepers = new Map<string, string>();
  /** The monotonic time at which no reachable node accepted a result, by task id. */
  readonly #refusedAt = new Map<string, number>();

  constructor(peers: Peers, results: ResultStore) {
    this.#peers = peers;
    this.#results = results;
  }

  async left(): Promise<{ readonly running: readonly TaskView[]; readonly results: readonly TaskView[] }> {
    const { aid } = this.#peers.self;
    const tasks = this.#results.list();
    const staying = this.#peers.online().filter((node) => node.capabilities?.drain === undefined && !isRemote(node));
    const isKept = ({ id }: TaskView): boolean => staying.some((node) => node.aid === this.#keepers.get(id));
    // A remote device may not copy its results. The node that submitted a task has them too.
    const mayCopy = !isRemote(this.#peers.status().self);
    const alone = tasks.filter((task) => mayCopy && hasResult(task) && !isKept(task));
    for (const known of [this.#keepers, this.#refusedAt])
      for (const id of known.keys()) if (!tasks.some((task) => task.id === id)) known.delete(id);
    const due = alone.filter(
      ({ id }) => systemClock.mono() - (this.#refusedAt.get(id) ?? -Infinity) > DRAIN_LIMITS.retryMs,
    );
    for (let at = 0; at < due.length; at += DRAIN_LIMITS.copiesAtOnce)
      await Promise.all(due.slice(at, at + DRAIN_LIMITS.copiesAtOnce).map((task) => this.#place(task, staying)));
    return {
      running: tasks.filter((task) => !isOver(task) && task.node.aid === aid),
      results: alone.filter((task) => !isKept(task)),
    };
  }

  async lost<Task extends { readonly id: string }>(tasks: readonly Task[]): Promise<readonly Task[]> {
    const here = this.#results.list();
    const asked = tasks.map(async (task) => {
      if (here.some((known) => known.id === task.id && hasResult(known))) return [];
      const answers = await Promise.all(this.#peers.online().map(({ aid }) => this.#has(aid, task.id)));
      return answers.includes(true) ? [] : [task];
    });
    return (await Promise.all(asked)).flat();
  }

  /**
   * Makes sure that a node which stays in service holds a task's result. Checks the nodes that should already have it,
   * and otherwise asks the most trusted node to copy it.
   */
  async #place({ id, node, by }: TaskView, staying: readonly NodeView[]): Promise<void> {
    const [best] = mostTrusted(staying);
    const likely = staying.filter(({ aid }) => [node.aid, by.aid, best?.aid].includes(aid));
    for (const { aid } of likely) if (await this.#has(aid, id)) return void this.#keepers.set(id, aid);
    if (best !== undefined) {
      await this.#peers.ask(best.aid, 'task.copy', { id }, LIMITS.waitMsMax).catch(notAnswered);
      if (await this.#has(best.aid, id)) return void this.#keepers.set(id, best.aid);
    }
    if (likely.length > 0) this.#refusedAt.set(id, systemClock.mono());
  }

  async #has(aid: string, id: string): Promise<boolean> {
    const answer = await this.#peers
      .ask(aid, 'task.read?', { id, offset: 0, bytesMax: 0, waitMs: 0 })
      .catch(notAnswered);
    return answer !== null && answer.task !== null && hasResult(answer.task);
  }
}

function hasResult(task: Pick<TaskView, 'state'>): boolean {
  return isOver(task) && task.state !== 'unknown';
}
