import { expect, test } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { Job, type JobRecord } from './job.ts';
import type { Lease, Report } from './messages.ts';
import { PoolWorker } from './pool-worker.ts';
import { Pool } from './pool.ts';

type Behaviour = (lease: Lease, now: number) => Pick<Report, 'kind' | 'ms'>;

/** A pool in virtual time. Changes commit at the next step. */
class World {
  now = 0;
  pool = this.#newPool();
  readonly stored = new Map<string, JobRecord>();
  readonly results: [id: string, output: string | undefined][] = [];
  readonly workers: {
    view: PoolWorker;
    behave: Behaviour;
    held: Map<string, { report: Report; dueAt: number }>;
    states: string[];
  }[] = [];
  #changed = new Set<Job>();
  #executions = 0;

  submit(count: number, retries = 2) {
    const options = { priority: 'normal', retries, timeoutMs: 1_000 } as const;
    for (let index = 0; index < count; index += 1)
      this.pool.add({ id: String(index), input: 'null', owner: '', options });
  }

  addWorker(behave: Behaviour, concurrency = 1) {
    const name = `w${this.workers.length}`;
    const worker = { view: new PoolWorker(name, name, concurrency), behave, held: new Map(), states: ['healthy'] };
    this.workers.push(worker);
    this.connect(worker);
    return worker;
  }

  connect({ view, held, behave }: World['workers'][number]) {
    view.connection = {
      close: () => undefined,
      push: (event) => {
        if (typeof event !== 'object') return;
        if (!('key' in event)) return void held.delete('revoked' in event ? event.revoked : event.recorded);
        const behaviour = behave(event, this.now);
        this.#executions += 1;
        const report = { key: event.key, ...behaviour, output: String(this.#executions) };
        const startAt =
          held.size < view.concurrency ? this.now : Math.max(...[...held.values()].map(({ dueAt }) => dueAt));
        held.set(event.key, { report, dueAt: startAt + report.ms });
      },
    };
    this.pool.connect(view, [...held.keys()]);
  }

  /** Uncommitted changes are lost, and the workers report what they hold. */
  failOver() {
    this.#changed.clear();
    this.pool = this.#newPool();
    for (const record of this.stored.values())
      this.pool.restore(Object.assign(new Job(structuredClone(record)), { isCommitted: true }));
    for (const worker of this.workers) {
      worker.view = new PoolWorker(worker.view.id, worker.view.name, worker.view.concurrency);
      this.connect(worker);
    }
  }

  step() {
    this.now += 10;
    for (const job of this.#changed) {
      job.isCommitted = true;
      this.stored.set(job.id, structuredClone(job.record));
      if (job.record.outcome !== undefined) this.results.push([job.id, job.record.output]);
    }
    this.#changed.clear();
    this.pool.dispatch(this.now);
    // A worker repeats its report until it hears that it was recorded or revoked.
    for (const { view, held, states } of this.workers) {
      const due = [...held.values()].filter(({ dueAt }) => dueAt <= this.now).map(({ report }) => report);
      if (view.connection !== undefined) this.pool.report(view, due);
      if (states.at(-1) !== view.health.state) states.push(view.health.state);
    }
  }

  runUntil(isDone: () => boolean) {
    while (!isDone() && this.now < 3_600_000) this.step();
    expect(isDone()).toBe(true);
  }

  #newPool() {
    return new Pool('p', {
      now: () => this.now,
      wall: () => this.now + 1e12,
      save: (job) => this.#changed.add(Object.assign(job, { isCommitted: false })),
    });
  }
}

const takes =
  (ms: number): Behaviour =>
  () => ({ kind: 'succeeded', ms });

test.each(['a', 'b', 'c', 'd'])(
  'every job has exactly one result through failovers, expired leases and late reports (seed %s)',
  (seed) => {
    const rng = createRng(seed);
    const below = (limit: number) => Math.floor(limit * rng.next());
    const world = new World();
    world.submit(400);
    world.step();
    for (let index = 0; index < 4; index += 1)
      world.addWorker(() => ({ kind: below(10) === 0 ? 'failed' : 'succeeded', ms: below(200) }), 3);
    world.runUntil(() => {
      const worker = world.workers[below(4)]!;
      const event = below(100);
      if (event === 0) world.failOver();
      else if (event < 3) world.pool.disconnect(worker.view, 'silent');
      else if (event < 30 && worker.view.connection === undefined) world.connect(worker);
      return world.results.length >= 400;
    });
    for (let step = 0; step < 100; step += 1) world.step();
    expect(world.results.map(([id]) => Number(id)).sort((a, b) => a - b)).toEqual(
      Array.from({ length: 400 }, (_, index) => index),
    );
    expect(new Map(world.results)).toEqual(new Map([...world.stored].map(([id, { output }]) => [id, output])));
  },
);

test('workers that differ four-fold, or twenty-fold, stay healthy and finish close to the ideal time', () => {
  const world = new World();
  const workers = [200, 400, 800, 4_000].map((ms) => world.addWorker(takes(ms)));
  world.submit(900);
  world.runUntil(() => world.results.length === 900);
  expect(world.now).toBeLessThan(1.2 * 100_000);
  expect(workers.map(({ states }) => states.join())).toEqual(Array(4).fill('healthy'));
  expect(world.pool.view().workers.map(({ share }) => Math.round(100 * share!))).toEqual([56, 28, 14, 3]);
});

test.each([
  ['slow', { kind: 'succeeded', ms: 2_000 }],
  ['wrong', { kind: 'failed', ms: 0 }],
] as const)('a worker that is %s for two minutes goes on probation once, and recovers', (word, faulty) => {
  const world = new World();
  const bad = world.addWorker((lease, now) => (now > 5_000 && now < 125_000 ? faulty : takes(100)(lease, now)));
  const good = [world.addWorker(takes(100)), world.addWorker(takes(100))];
  world.submit(5_000);
  world.runUntil(() => world.now > 120_000);
  expect(bad.view.health).toMatchObject({ state: 'probation', reason: expect.stringMatching(`^${word}`) });
  world.runUntil(() => world.now > 150_000);
  expect([bad, ...good].map(({ states }) => states.join())).toEqual([
    'healthy,reduced,probation,healthy',
    'healthy',
    'healthy',
  ]);
  expect(world.pool.counts.failed).toBe(0);
});

test('jobs that always fail put no worker on probation', () => {
  const world = new World();
  const workers = [1, 2, 3].map(() =>
    world.addWorker(({ id }) => ({ kind: Number(id) % 4 === 0 ? 'succeeded' : 'failed', ms: 20 })),
  );
  world.submit(200);
  world.runUntil(() => world.results.length === 200);
  expect(world.pool.counts).toMatchObject({ succeeded: 50, failed: 150 });
  expect(workers.map(({ states }) => states.join())).toEqual(Array(3).fill('healthy'));
});
