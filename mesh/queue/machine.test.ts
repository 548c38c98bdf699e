/** The queue in a small world of nodes with room for a few tasks, which lose power, fall silent and come back, as does the node that has the queue. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Entry, Job, Priority } from './job.ts';
import { QUEUE_LIMITS as LIMITS } from './limits.ts';
import { type QueueEvent, type QueueInput, type QueueOutput, WorkQueue } from './machine.ts';

const job = (id: string, change: Partial<Job> = {}): Job => ({
  id,
  owner: 'ann',
  priority: 'normal',
  wish: '',
  repeatable: false,
  bytes: 100,
  ...change,
});

/** A queue with a clock, and with what it wants to begin. */
class Harness {
  now = 0;
  queue = new WorkQueue([], 0);
  readonly begin: string[] = [];
  readonly events: QueueEvent[] = [];

  step(input: QueueInput): QueueOutput {
    const output = this.queue.step(input, this.now);
    this.begin.push(...output.begin);
    this.events.push(...output.events);
    return output;
  }

  /** Whoever wants to begin finds a node. */
  beginAll(node = 'cellar'): readonly string[] {
    const begun: string[] = [];
    for (let id = this.begin.shift(); id !== undefined; id = this.begin.shift()) {
      this.step({ kind: 'try', id, node });
      this.step({ kind: 'begun', id });
      begun.push(id);
    }
    return begun;
  }
}

describe('the order', () => {
  it('an urgent one goes before all that wait, people take turns, and nobody waits behind somebody else’s heap (K-16)', () => {
    const harness = new Harness();
    harness.step({ kind: 'submit', job: job('first') });
    harness.step({ kind: 'no-room', id: 'first' });
    for (const id of ['a1', 'a2', 'a3']) harness.step({ kind: 'submit', job: job(id) });
    harness.step({ kind: 'submit', job: job('low', { priority: 'low', owner: 'bob' }) });
    harness.step({ kind: 'submit', job: job('b1', { owner: 'bob' }) });
    harness.step({ kind: 'submit', job: job('now', { priority: 'urgent' }) });
    expect(harness.queue.waiting).toEqual(['now', 'first', 'b1', 'a1', 'a2', 'a3', 'low']);
  });

  it('where one finds no room those with the same wish do not look, until something ends or a second is over; others do', () => {
    const harness = new Harness();
    for (const id of ['x1', 'x2']) harness.step({ kind: 'submit', job: job(id, { wish: 'gpu' }) });
    expect(harness.begin.splice(0)).toEqual(['x1', 'x2']);
    for (const id of ['x1', 'x2']) harness.step({ kind: 'no-room', id });
    harness.step({ kind: 'submit', job: job('y') });
    expect(harness.beginAll()).toEqual(['y']);
    expect(harness.queue.wakeAt).toBe(LIMITS.retryMs);
    expect(harness.step({ kind: 'over', id: 'y' }).begin).toEqual(['x1', 'x2']);
  });

  it('one person has so many running and no more; others go on (K-17)', () => {
    const harness = new Harness();
    harness.queue = new WorkQueue([], 0, 2);
    for (const id of ['a1', 'a2', 'a3']) harness.step({ kind: 'submit', job: job(id) });
    harness.step({ kind: 'submit', job: job('b1', { owner: 'bob' }) });
    expect(harness.beginAll()).toEqual(['a1', 'a2', 'b1']);
    harness.step({ kind: 'over', id: 'b1' });
    expect(harness.begin).toEqual([]);
    harness.step({ kind: 'over', id: 'a1' });
    expect(harness.begin).toEqual(['a3']);
  });

  it('a full queue, or a person’s full share of it, says when to try again, and forgets nobody (K-17)', () => {
    const harness = new Harness();
    harness.queue = new WorkQueue([], 0, 0);
    for (let at = 0; at <= LIMITS.waitingPerOwnerMax; at += 1)
      harness.step({ kind: 'submit', job: job(`a${String(at)}`) });
    expect(harness.events).toEqual([
      {
        kind: 'refused',
        id: `a${String(LIMITS.waitingPerOwnerMax)}`,
        why: 'share',
        retryAfterMs: LIMITS.retryAfterMsMax,
      },
    ]);
    for (let at = 0; at <= LIMITS.waitingMax - LIMITS.waitingPerOwnerMax; at += 1)
      harness.step({ kind: 'submit', job: job(`b${String(at)}`, { owner: `b${String(at % 2)}` }) });
    expect(harness.events.slice(1)).toMatchObject([{ why: 'full' }]);
    expect(harness.queue.waiting).toHaveLength(LIMITS.waitingMax);
  });
});

/** What happens in the world, drawn by chance. */
type Happening =
  | {
      readonly kind: 'ask';
      readonly owner: number;
      readonly priority: Priority;
      readonly repeatable: boolean;
      readonly wish: number;
    }
  | { readonly kind: 'pass'; readonly ms: number }
  | { readonly kind: 'power'; readonly node: number }
  | { readonly kind: 'cable'; readonly node: number }
  | { readonly kind: 'restart' }
  /** The node that has the queue stops in the middle of sending the next task somewhere. */
  | { readonly kind: 'crash' }
  | { readonly kind: 'finish' }
  /** Somebody ends something that runs at a node that cannot be reached. */
  | { readonly kind: 'cancel' };

const happening: fc.Arbitrary<Happening> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('ask' as const),
      owner: fc.nat(2),
      priority: fc.constantFrom<Priority>('urgent', 'normal', 'low'),
      repeatable: fc.boolean(),
      wish: fc.nat(2),
    }),
  },
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('pass' as const), ms: fc.integer({ min: 1, max: 4_000 }) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('power' as const, 'cable' as const), node: fc.nat(2) }) },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constantFrom('finish' as const, 'finish' as const, 'cancel' as const) }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('restart' as const, 'crash' as const) }) },
);

const NODES = ['n0', 'n1', 'n2'];
const ROOM = 2;
const CAP = 3;

/** Tasks that run for real, as far as a test can tell: a node that loses power forgets them, one that is only cut off goes on. */
class World {
  now = 0;
  readonly disk = new Map<string, Entry>();
  queue = new WorkQueue([], 0, CAP);
  /** By node: task and attempt. */
  readonly running = new Map<string, Map<string, number>>(NODES.map((node) => [node, new Map()]));
  readonly off = new Set<string>();
  readonly jobs = new Map<string, Job>();
  readonly begun = new Map<string, number>();
  readonly ends = new Map<string, string>();
  readonly restarted = { times: 0, again: 0, refused: 0, crashes: 0 };
  willCrash = false;

  do(input: QueueInput): void {
    const { queue } = this;
    const output = queue.step(input, this.now);
    for (const entry of output.keep) this.disk.set(entry.job.id, structuredClone(entry));
    for (const id of output.drop) this.disk.delete(id);
    for (const event of output.events) {
      if (event.kind === 'unknown') this.end(event.id, 'unknown');
      if (event.kind === 'again') this.restarted.again += 1;
    }
    for (const { id, node, attempt } of output.dismiss) {
      const its = this.running.get(node)!;
      if ((its.get(id) ?? Infinity) <= attempt) its.delete(id);
      this.restarted.refused += 1;
      this.do({ kind: 'dismissed', id, node, attempt });
    }
    for (const id of output.begin) if (this.queue === queue) this.find(id);
    const own = new Map<string, number>();
    for (const { phase, job: each } of this.queue.entries)
      if (phase === 'running') own.set(each.owner, (own.get(each.owner) ?? 0) + 1);
    expect(Math.max(0, ...own.values())).toBeLessThanOrEqual(CAP);
  }

  find(id: string): void {
    const { wish, priority, owner } = this.jobs.get(id)!;
    const node = NODES.find(
      (name) => (wish === '' || wish === name) && !this.off.has(name) && this.running.get(name)!.size < ROOM,
    );
    if (node === undefined) return this.do({ kind: 'no-room', id });
    // Nobody of the same person and with the same wish who is more urgent is passed over.
    const passed = this.queue.waiting.slice(0, this.queue.waiting.indexOf(id)).filter((other) => {
      const it = this.jobs.get(other)!;
      return it.wish === wish && it.owner === owner && it.priority !== priority;
    });
    expect(passed.length).toBeLessThan(LIMITS.beginningMax);
    this.do({ kind: 'try', id, node });
    const { attempt } = this.queue.entries.find((entry) => entry.job.id === id)!;
    this.running.get(node)!.set(id, attempt);
    this.begun.set(id, (this.begun.get(id) ?? 0) + 1);
    if (this.willCrash) {
      this.willCrash = false;
      this.restarted.crashes += 1;
      return this.restart();
    }
    this.do({ kind: 'begun', id });
  }

  end(id: string, how: string): void {
    expect(this.ends.get(id), `${id} has one end`).toBeUndefined();
    this.ends.set(id, how);
  }

  /** Whoever asked reads what a node says: an end, or that it knows nothing. */
  read(): void {
    for (const {
      job: { id },
      node,
      phase,
      attempt,
    } of this.queue.entries) {
      if (phase !== 'running' || node === null || this.off.has(node)) continue;
      if (this.running.get(node)!.get(id) !== attempt) this.do({ kind: 'lost', id });
    }
  }

  /** The oldest task of each node comes to its end; it is heard where the node can be reached. */
  finish(): void {
    for (const [node, tasks] of this.running) {
      const [first] = tasks;
      if (first === undefined || this.off.has(node)) continue;
      const [id, attempt] = first;
      tasks.delete(id);
      const entry = this.queue.entries.find((each) => each.job.id === id);
      if (entry?.phase !== 'running' || entry.node !== node || entry.attempt !== attempt) continue;
      this.end(id, 'done');
      this.do({ kind: 'over', id });
    }
  }

  cancel(): void {
    for (const { job: each, node, phase, attempt } of this.queue.entries) {
      if (phase !== 'running' || node === null || !this.off.has(node)) continue;
      this.end(each.id, 'cancelled');
      return this.do({ kind: 'abandon', job: each, node, attempt });
    }
  }

  pass(ms: number): void {
    const until = this.now + ms;
    for (let at = this.queue.wakeAt; at <= until; at = this.queue.wakeAt) {
      this.now = Math.max(at, this.now + 1);
      this.do({ kind: 'look', online: new Set(NODES.filter((name) => !this.off.has(name))) });
    }
    this.now = until;
  }

  restart(): void {
    this.restarted.times += 1;
    const forgotten = this.queue.entries.filter(({ job: { id } }) => !this.disk.has(id));
    for (const { node, job: each } of forgotten) {
      // Only what never waited, and is not to be repeated, is found by its number alone; who has just asked had no answer yet, and asks again.
      if (node !== null) expect(each.repeatable).toBe(false);
      this.end(each.id, node === null ? 'not accepted' : 'at its node');
    }
    const entries = [...this.disk.values()].map((entry) => structuredClone(entry));
    this.queue = new WorkQueue(entries, this.now, CAP);
  }

  happen(what: Happening): void {
    if (what.kind === 'ask') {
      const id = `t${String(this.jobs.size)}`;
      this.jobs.set(
        id,
        job(id, {
          owner: `o${String(what.owner)}`,
          priority: what.priority,
          repeatable: what.repeatable,
          wish: ['', 'n0', 'n1'][what.wish]!,
        }),
      );
      this.do({ kind: 'submit', job: this.jobs.get(id)! });
    } else if (what.kind === 'pass') this.pass(what.ms);
    else if (what.kind === 'finish') this.finish();
    else if (what.kind === 'cancel') this.cancel();
    else if (what.kind === 'crash') this.willCrash = true;
    else if (what.kind === 'restart') this.restart();
    else {
      const node = NODES[what.node]!;
      if (what.kind === 'power') this.running.get(node)!.clear();
      if (!this.off.delete(node)) this.off.add(node);
    }
  }
}

describe('in a world where things fail', () => {
  it('no task is lost, none is done twice that may not be, and none has two ends (K-18, K-19)', async () => {
    const seen = { times: 0, again: 0, refused: 0, crashes: 0, unknown: 0, cancelled: 0 };
    await fc.assert(
      fc.property(fc.array(happening, { minLength: 30, maxLength: 120 }), (happenings) => {
        const world = new World();
        for (const each of happenings) {
          world.happen(each);
          if (each.kind === 'pass') world.read();
        }
        world.off.clear();
        for (let round = 0; round < 400 && world.ends.size < world.jobs.size; round += 1) {
          world.pass(3_000);
          world.read();
          world.finish();
        }
        expect([...world.jobs.keys()].filter((id) => !world.ends.has(id))).toEqual([]);
        for (const [id, times] of world.begun) if (!world.jobs.get(id)!.repeatable) expect(times, id).toBe(1);
        world.pass(LIMITS.dismissAgainMs * 2);
        expect([world.disk.size, world.queue.entries.length, world.queue.wakeAt]).toEqual([0, 0, Infinity]);
        const left = [...world.running.values()].flatMap((tasks) => [...tasks.keys()]);
        expect(left.filter((id) => world.ends.get(id) === 'cancelled')).toEqual([]);
        for (const key of ['times', 'again', 'refused', 'crashes'] as const) seen[key] += world.restarted[key];
        for (const how of world.ends.values()) if (how === 'unknown' || how === 'cancelled') seen[how] += 1;
      }),
      { numRuns: 200 },
    );
    // The faults have happened.
    for (const [what, times] of Object.entries(seen)) expect(times, what).toBeGreaterThan(20);
  });

  it('what may be repeated begins again within seconds of its node’s end, what may not does not; the late result is refused (K-18)', () => {
    const harness = new Harness();
    harness.step({ kind: 'submit', job: job('again', { repeatable: true }) });
    harness.step({ kind: 'submit', job: job('once') });
    harness.beginAll();
    harness.now = LIMITS.lookMs - 1;
    harness.step({ kind: 'submit', job: job('other') });
    expect(harness.queue.wakeAt, 'nothing that happens puts the look off').toBe(LIMITS.lookMs);
    harness.begin.length = 0;
    harness.now = LIMITS.goneMsMax;
    harness.step({ kind: 'look', online: new Set() });
    expect(harness.events).toEqual([{ kind: 'again', id: 'again', node: 'cellar', attempt: 2 }]);
    expect(harness.beginAll('attic')).toEqual(['again']);
    expect(harness.step({ kind: 'lost', id: 'once' }).events).toEqual([
      { kind: 'unknown', id: 'once', node: 'cellar' },
    ]);
    const { dismiss } = harness.step({ kind: 'look', online: new Set(['cellar', 'attic']) });
    expect(dismiss).toEqual([
      { id: 'again', node: 'cellar', attempt: 1, ends: true },
      { id: 'once', node: 'cellar', attempt: 1, ends: false },
    ]);
    harness.step({ kind: 'over', id: 'again' });
    expect(harness.begin).toEqual([]);
  });

  it('a command that brings down every node that takes it is given up', () => {
    const harness = new Harness();
    harness.step({ kind: 'submit', job: job('bomb', { repeatable: true }) });
    for (let times = 0; times < LIMITS.attemptsMax; times += 1) {
      expect(harness.beginAll(`n${String(times)}`)).toEqual(['bomb']);
      harness.step({ kind: 'lost', id: 'bomb' });
    }
    expect([harness.begin, harness.events.at(-1)?.kind]).toEqual([[], 'unknown']);
  });
});
