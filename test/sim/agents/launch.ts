/** Runs jobs in processes of their own, because the simulator replaces the clock, the disk and the network of its process. */
import { type ChildProcess, fork } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import type { SourceChange } from '../broken-source.ts';
import { bundleSimulator } from './bundle.ts';
import type { Job, Outcome } from './job.ts';

const NODE_OPTIONS = [
  '--no-warnings',
  '--min-semi-space-size=32',
  '--initial-old-space-size=500',
  '--no-flush-bytecode',
  '--single-threaded-gc',
];

/** A process keeps some memory of every job. */
const JOBS_PER_PROCESS = 100;

export class Simulator {
  readonly #folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'robonet-sim-'));
  readonly #program = join(this.#folder, 'simulator.mjs');
  readonly #idle: ChildProcess[] = [];
  readonly #jobCounts = new WeakMap<ChildProcess, number>();

  /** `changes` break the product, to show that a check can fail. `scenarioFiles` replace those in `scenarios/`. */
  static async build(changes: readonly SourceChange[] = [], scenarioFiles?: readonly string[]): Promise<Simulator> {
    const simulator = new Simulator();
    await bundleSimulator(simulator.#program, changes, scenarioFiles);
    return simulator;
  }

  async scenarios(part = ''): Promise<readonly string[]> {
    return (await this.#ask<string[]>('scenarios')).filter((name) => name.includes(part));
  }

  run(job: Job): Promise<Outcome> {
    return this.#ask(job);
  }

  async runAll(jobs: readonly Job[], width: number, onOutcome: (outcome: Outcome) => void): Promise<Outcome[]> {
    const outcomes: Outcome[] = [];
    await forEachLimited(jobs, width, async (job) => {
      const outcome = await this.run(job);
      outcomes.push(outcome);
      onOutcome(outcome);
    });
    return outcomes;
  }

  /** Leaves out each step without which the same check still fails. */
  async shrink(failure: Outcome): Promise<Outcome> {
    let shortest = failure;
    for (const step of failure.job.steps ?? []) {
      const before = shortest.job.steps ?? [];
      if (!before.includes(step) || before.length === 1) continue;
      const outcome = await this.run({ ...failure.job, steps: before.filter((other) => other !== step) });
      if (outcome.violation?.check === failure.violation?.check) shortest = outcome;
    }
    return shortest;
  }

  close(): void {
    for (const worker of this.#idle.splice(0)) worker.disconnect();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #ask<Response>(request: Job | 'scenarios'): Promise<Response> {
    const env = { TZ: 'UTC', NODE_OPTIONS: process.env['NODE_OPTIONS'] };
    const worker = this.#idle.pop() ?? fork(this.#program, [this.#folder], { execArgv: NODE_OPTIONS, env });
    return new Promise((resolve, reject) => {
      const onExit = (): void => reject(new Error(`the simulator ended during ${JSON.stringify(request)}`));
      worker.once('exit', onExit).once('message', (response) => {
        const count = (this.#jobCounts.get(worker) ?? 0) + 1;
        this.#jobCounts.set(worker, count);
        worker.off('exit', onExit);
        if (count < JOBS_PER_PROCESS) this.#idle.push(worker);
        else worker.disconnect();
        resolve(response as Response);
      });
      worker.send(request);
    });
  }
}
