/**
 * Drains this node: no new tasks start, running tasks finish, results with no other copy are copied, and the mesh moves
 * the node's vote (mesh/node/voters/voter-selection.ts). Meanwhile the node reports what it still holds, so that other
 * members can list what was lost if it is unplugged early. The node is safe to unplug only while `stage` is `done`.
 */
import { encodeMessage } from '#agent/platform/peers/messages.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { DrainStage, StatusView } from '#mesh/node/state/views.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { accountOf, type DrainAccount, stageOf } from './drain-account.ts';
import { obstaclesOf, stuckDrainProblem } from './drain-obstacles.ts';
import type { Health } from '#agent/platform/health/health.ts';
import type { HandOver } from '#agent/features/work/tasks/public/hand-over.ts';
import { DRAIN_LIMITS as LIMITS } from '#agent/features/work/tasks/public/limits.ts';

const PROBLEM_KEY = 'drain';
/** How long an obstacle to the drain must last before it is reported as a problem. */
const STUCK_MS = 30 * SECOND;

export interface DrainParts {
  readonly node: Pick<MeshNode, 'status' | 'request' | 'record'>;
  /** Returns the component that copies task results to other nodes; null if this node has never handled tasks. */
  readonly handOver: () => Promise<HandOver | null>;
  /** Returns what the object store still needs this node for; undefined if the store is not in use. */
  readonly stored: () => Promise<DrainAccount['stored']>;
  readonly holdings: () => Promise<readonly Holding[]>;
  readonly since: number;
  readonly onStage: (stage: DrainStage) => void;
  /** Called when this node has left its mesh, so that no member remains to take over its work. */
  readonly onLeft: () => void;
  readonly health: Health;
  readonly log: Log;
}

export class Drain {
  readonly #parts: DrainParts;
  #stage: DrainStage = 'tasks';
  #account: DrainAccount;
  /** The report that was last sent to each member, as JSON, by member id. */
  readonly #told = new Map<string, string>();
  #timer: NodeJS.Timeout | null = null;
  #isOver = false;
  /** The monotonic time since which the drain has had an obstacle; undefined while it has none. */
  #stuckSince: number | undefined;

  constructor(parts: DrainParts) {
    this.#parts = parts;
    this.#account = accountOf({ since: parts.since, vote: voteOf(parts.node.status()), running: [], results: [] });
    void this.#look();
  }

  get account(): DrainAccount {
    return this.#account;
  }

  get stage(): DrainStage {
    return this.#stage;
  }

  stop(): void {
    this.#isOver = true;
    this.#parts.health.clear(PROBLEM_KEY);
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  async #look(): Promise<void> {
    try {
      await this.#round();
    } catch (error) {
      this.#parts.log('warning', `cannot determine this node's remaining work: ${messageOf(error)}`);
    }
    if (!this.#isOver) this.#timer = systemClock.after(LIMITS.lookMs, () => void this.#look()).unref();
  }

  async #round(): Promise<void> {
    const { node, since, handOver, onStage, onLeft } = this.#parts;
    const { state } = node.status();
    if (state === 'unjoined') return onLeft();
    const { running, results } = (await (await handOver())?.left()) ?? { running: [], results: [] };
    const [stored, holdings] = await Promise.all([this.#parts.stored(), this.#parts.holdings()]);
    if (this.#isOver) return;
    const status = node.status();
    this.#account = accountOf({ since, vote: voteOf(status), running, results, stored, holdings });
    this.#reportObstacles(status.self.name);
    const stage = stageOf(this.#account);
    // The report is sent before the stage changes, so that members never act on a stale report.
    if (!isRemote(status.self)) await this.#tell(status);
    if (stage === this.#stage || this.#isOver) return;
    const wasSafe = this.#stage === 'done';
    this.#stage = stage;
    onStage(stage);
    if (stage === 'done') node.record({ code: 'DRAIN_DONE', severity: 'notice', text: 'this node is drained' });
    else if (wasSafe)
      node.record({
        code: 'DRAIN_AGAIN',
        severity: 'notice',
        text: 'this node is needed again: it is not safe to unplug',
      });
  }

  #reportObstacles(self: string): void {
    const { health } = this.#parts;
    const obstacles = obstaclesOf(this.#account);
    const now = systemClock.mono();
    this.#stuckSince = obstacles.length === 0 ? undefined : (this.#stuckSince ?? now);
    if (now - (this.#stuckSince ?? now) < STUCK_MS) health.clear(PROBLEM_KEY);
    else health.raise(PROBLEM_KEY, stuckDrainProblem(self, obstacles));
  }

  /**
   * Sends the current report to each online member that does not have it yet. Members that are offline or do not trust
   * this node yet get it in a later round.
   */
  async #tell({ nodes }: StatusView): Promise<void> {
    const text = JSON.stringify(this.#account);
    const others = nodes.filter(
      ({ self, liveness, aid }) => !self && liveness === 'up' && this.#told.get(aid) !== text,
    );
    await Promise.all(
      others.map(async ({ aid }) => {
        try {
          await this.#parts.node.request(aid, 'drain.account', encodeMessage(this.#account), 2 * SECOND);
          this.#told.set(aid, text);
        } catch (error) {
          if (!isFault(error)) throw error;
        }
      }),
    );
  }
}

function voteOf({ self, nodes, mesh }: StatusView): DrainAccount['vote'] {
  if (nodes.find(({ aid }) => aid === self.aid)?.voter !== true) return 'none';
  return mesh !== null && mesh.voters > 1 ? 'held' : 'only';
}
