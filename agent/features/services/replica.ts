/** One service on this node: starts the assigned version or adopts it from an earlier agent, checks its health, and stops it. */
import { messageOf } from '#core/node/command-line/report.ts';
import type { ReplicaStatus } from './contract.ts';
import { Health } from './health.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { Loop } from './loop.ts';
import { probe } from './probe.ts';
import type { Assignment } from './records.ts';
import type { Supervisor } from './supervisor.ts';

interface Host {
  readonly supervisor: Supervisor;
  readonly signal: AbortSignal;
  /** Returns the values of its secrets. Throws if it may not start here. */
  admit(assignment: Assignment): Promise<Record<string, string>>;
  onStopped(): void;
}

export class Replica {
  readonly loop: Loop;
  assignment: Assignment;
  readonly #host: Host;
  #isWanted = true;
  #health = new Health();

  constructor(assignment: Assignment, host: Host) {
    this.assignment = assignment;
    this.#host = host;
    this.loop = new Loop(() => this.#step(), host.signal);
  }

  get status(): ReplicaStatus {
    return { version: this.assignment.version, ...this.#health.status, ...(this.#isWanted ? {} : { state: 'stopping' }) };
  }

  /** Undefined stops it. */
  assign(next: Assignment | undefined): void {
    if (next?.version === (this.#isWanted ? this.assignment.version : undefined)) return;
    this.#isWanted = next !== undefined;
    this.assignment = next ?? this.assignment;
    this.#health = new Health();
    this.loop.wake();
  }

  async #step(): Promise<number | null> {
    const health = this.#health;
    try {
      return await (this.#isWanted ? this.#check(this.assignment, health) : this.#stop());
    } catch (error) {
      health.fail(messageOf(error));
      return LIMITS.checkMs;
    }
  }

  async #check(assignment: Assignment, health: Health): Promise<number> {
    const { supervisor } = this.#host;
    const { name, version, spec } = assignment;
    const running = await supervisor.inspect(name);
    if (running?.version === version && !health.observe(running, await probe(spec), performance.now()))
      return health.status.state === 'starting' ? LIMITS.startingCheckMs : LIMITS.checkMs;
    const secrets = await this.#host.admit(assignment);
    if (running !== undefined) await supervisor.stop(name);
    if (health === this.#health) await supervisor.start(assignment, secrets);
    return LIMITS.startingCheckMs;
  }

  async #stop(): Promise<number | null> {
    await this.#host.supervisor.stop(this.assignment.name);
    if (this.#isWanted) return 0;
    this.#host.onStopped();
    return null;
  }
}
