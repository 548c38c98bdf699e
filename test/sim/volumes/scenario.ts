/**
 * The lease and the choice of a successor under power cuts, partitions, frozen and restarted agents, late messages, writes that take
 * effect after they seemed to fail, and clocks that differ in rate. The data is a count of writes.
 */
import { chooseSuccessor } from '#agent/features/deploy/volumes/choices.ts';
import { handedOver, Lease, takenOver, termsOf, type Versioned } from '#agent/features/deploy/volumes/lease.ts';
import { VOLUME_LIMITS as LIMITS } from '#agent/features/deploy/volumes/limits.ts';
import type { VolumeSet } from '#agent/features/deploy/volumes/records.ts';
import { parseSnapshot } from '#agent/features/deploy/volumes/snapshots.ts';
import { createRng, type Rng } from '#core/random/random.ts';

const STEP_MS = 250;
const FAULTY_MS = 400_000;
const SETTLING_MS = 150_000;
/** The fence looks at its deadline this often. */
const FENCE_POLL_MS = 250;
/** It renews the lease by itself until this long after the agent's deadline. */
const FENCE_STALL_MS = 25_000;
const DETECTION_MS = 5_000;
const NAMES = ['a', 'b', 'c'];

class SimNode {
  readonly name: string;
  readonly rate: number;
  lease: Lease;
  /** The local copy of the store. */
  entry: Versioned;
  isOn = true;
  isRunning = false;
  isPinSaved = false;
  isBusy = false;
  deadline = 0;
  /** The deadline that the fence has obtained by itself. */
  renewedUntil = 0;
  /** What the fence may ask with. Only the agents that issued the tokens know them. */
  tokens: { readonly terms: string; readonly issuers: ReadonlyMap<SimNode, Lease> } | undefined;
  frozenUntil = 0;
  reachesQuorum = true;
  side = 0;
  lostSince: number | undefined;
  promisedAt = 0;
  live: { epoch: number; writes: number } | undefined;
  newest: string | undefined;
  matched: { epoch: number; at: number } | undefined;

  constructor(name: string, rate: number, entry: Versioned) {
    this.name = name;
    this.rate = rate;
    this.entry = entry;
    this.lease = new Lease(name, false);
  }
}

export class VolumeSimulation {
  readonly counts = { takeovers: 0, quickTakeovers: 0, handovers: 0, writesWithoutQuorum: 0, writesByFence: 0 };
  readonly nodes: readonly SimNode[];
  readonly #rng: Rng;
  readonly #log: Versioned[];
  /** Snapshots by ID, and for each epoch what a planned move promised. */
  readonly #contents = new Map<string, number>();
  readonly #promised = new Map<number, number>();
  #events: { at: number; run: () => void }[] = [];
  #now = 0;
  #isFaulty = false;
  #standbyCount = 2;

  constructor(seed: number) {
    this.#rng = createRng(`volumes ${seed}`);
    const value: VolumeSet = {
      id: '',
      epoch: 1,
      holder: 'a',
      base: null,
      standbys: [],
      waitMs: 0,
      isPinned: true,
      isPaused: false,
      isDegraded: false,
      volumes: {},
      loss: null,
    };
    this.#log = [{ value, revision: 0 }];
    this.nodes = NAMES.map((name) => new SimNode(name, 0.99 + 0.02 * this.#rng.next(), this.#current));
    this.#node('a').live = { epoch: 1, writes: 0 };
  }

  get #current(): Versioned {
    return this.#log.at(-1) as Versioned;
  }

  /** Throws if an invariant is violated. */
  run(): this {
    this.#isFaulty = true;
    this.advance(FAULTY_MS);
    this.#isFaulty = false;
    for (const node of this.nodes) Object.assign(node, { isOn: true, reachesQuorum: true, side: 0 });
    this.advance(SETTLING_MS);
    if (!this.nodes.some(({ isRunning }) => isRunning))
      throw new Error('the service does not run although everything is back');
    return this;
  }

  keepStandbys(count: number): void {
    this.#standbyCount = count;
  }

  advance(ms: number): void {
    for (const end = this.#now + ms; this.#now < end; this.#now += STEP_MS) {
      if (this.#isFaulty && this.#chance(0.02)) this.#fault();
      const due = this.#events.filter(({ at }) => at <= this.#now);
      this.#events = this.#events.filter(({ at }) => at > this.#now);
      for (const { run } of due) run();
      for (const node of this.nodes) this.#step(node);
      const writers = this.nodes.filter(({ isRunning }) => isRunning);
      if (writers.length > 1) throw new Error(`two writers at ${this.#now} ms`);
    }
  }

  /** The service and its fence outlive the agent, and the next agent may find an older copy of the store. */
  restartAgent(node: SimNode): void {
    const entry = this.#log[Math.max(0, node.entry.revision - Math.floor(3 * this.#rng.next()))];
    Object.assign(node, {
      lease: new Lease(node.name, node.isPinSaved),
      entry,
      matched: undefined,
      isBusy: false,
      tokens: undefined,
    });
  }

  #fault(): void {
    const node = this.#node(
      this.#chance(0.6) ? this.#current.value.holder : (NAMES[Math.floor(3 * this.#rng.next())] as string),
    );
    const ms = 40_000 * this.#rng.next();
    const faults = [
      () => {
        Object.assign(node, { isOn: false, isRunning: false, deadline: 0, renewedUntil: 0 });
        this.restartAgent(node);
        this.#after(ms, () => {
          node.isOn = true;
        });
      },
      () => {
        node.frozenUntil = this.#now + ms;
      },
      () => this.restartAgent(node),
      () => {
        Object.assign(node, { side: 1, reachesQuorum: this.#chance(0.3) });
        this.#after(ms, () => Object.assign(node, { side: 0, reachesQuorum: true }));
      },
      () => {
        for (const each of this.nodes) each.reachesQuorum = false;
        for (const each of this.nodes)
          this.#after(ms + 5_000 * this.#rng.next(), () => {
            each.reachesQuorum = true;
          });
      },
      () => this.keepStandbys(Math.floor(3 * this.#rng.next()) || Number(this.#chance(0.5))),
      () => this.#pause(node, ms),
      () => this.#handOver(node),
    ];
    faults[Math.floor(faults.length * this.#rng.next())]?.();
  }

  #step(node: SimNode): void {
    if (this.#now % FENCE_POLL_MS === 0 && node.isRunning) this.#fence(node);
    if (node.isRunning && node.live !== undefined) node.live.writes += 1;
    if (node.isRunning && !node.reachesQuorum) this.counts.writesWithoutQuorum += 1;
    if (!this.#isAwake(node)) return;
    if (node.reachesQuorum && this.#chance(0.3)) node.entry = this.#current;
    const set = this.#observe(node);
    this.#apply(node);
    if (set.holder === node.name && !node.isRunning && !node.isBusy && node.lease.mayStart(set, this.#clock(node)))
      this.#start(node, set);
    if (this.#now % LIMITS.roundMs !== 0) return;
    if (set.holder === node.name) this.#hold(node, set);
    else if (set.standbys.includes(node.name)) this.#standBy(node, set);
  }

  #fence(node: SimNode): void {
    const { deadline, renewedUntil, tokens } = node;
    const now = this.#clock(node);
    node.isRunning = deadline > 0 && now < Math.max(deadline, renewedUntil);
    if (node.isRunning && now >= deadline) this.counts.writesByFence += 1;
    const isOverdue = now > deadline - LIMITS.leaseMs + LIMITS.promiseMsMax && now < deadline + FENCE_STALL_MS;
    if (!node.isRunning || !isOverdue || tokens === undefined) return;
    const promises = ([standby, lease]: [SimNode, Lease]): boolean => {
      const answers = this.#isAwake(standby) && standby.side === node.side && standby.lease === lease;
      return answers && lease.promiseToFence(standby.entry, tokens.terms, this.#clock(standby));
    };
    if ([...tokens.issuers].every(promises)) node.renewedUntil = now + LIMITS.leaseMs;
  }

  #start(node: SimNode, set: VolumeSet): void {
    if (node.live?.epoch !== set.epoch) {
      const writes = this.#contents.get(set.base ?? '');
      if (writes === undefined) throw new Error('an empty start');
      if (writes < (this.#promised.get(set.epoch) ?? 0)) throw new Error('a planned move lost writes');
      node.live = { epoch: set.epoch, writes };
    }
    node.isRunning = true;
  }

  #hold(node: SimNode, set: VolumeSet): void {
    const { entry, lease } = node;
    const askedAt = this.#clock(node);
    const snapshot = this.#snapshot(node);
    let missing = set.standbys.length;
    const issuers = new Map<SimNode, Lease>();
    for (const standby of set.standbys.map((name) => this.#node(name)))
      this.#send(node, standby, () => {
        const own = this.#observe(standby);
        issuers.set(standby, standby.lease);
        if (own.holder === node.name && own.epoch === set.epoch && snapshot !== undefined)
          Object.assign(standby, { newest: snapshot, matched: { epoch: set.epoch, at: this.#clock(standby) } });
        if (standby.lease.promise(standby.entry, node.name, entry.revision, this.#clock(standby)))
          this.#send(standby, node, () => {
            missing -= 1;
            if (missing > 0) return;
            lease.onPromised(entry, askedAt);
            node.promisedAt = askedAt;
            if (node.lease === lease && lease.hasWritten(entry.revision))
              node.tokens = { terms: termsOf(set), issuers };
          });
      });
    const wanted = (record: VolumeSet): VolumeSet => {
      const standbys = NAMES.filter((name) => name !== node.name).slice(0, this.#standbyCount);
      const isDegraded = standbys.length > 0 && askedAt - node.promisedAt > LIMITS.promiseMsMax;
      return { ...record, standbys, isPinned: standbys.length === 0, isPaused: false, isDegraded };
    };
    if (!lease.hasWritten(entry.revision) || JSON.stringify(wanted(set)) !== JSON.stringify(set))
      this.#write(node, wanted);
    this.#read(node, () => undefined);
  }

  #standBy(node: SimNode, set: VolumeSet): void {
    if (!node.lease.isCurrent) this.#read(node, () => undefined);
    const holder = this.#node(set.holder);
    node.lostSince = this.#isAwake(holder) && holder.side === node.side ? undefined : (node.lostSince ?? this.#now);
    if (this.#now - (node.lostSince ?? this.#now) < DETECTION_MS) return;
    const copies = this.nodes
      .filter((each) => this.#isAwake(each) && each.side === node.side)
      .map((each) => ({
        node: each.name,
        newest: each.newest === undefined ? undefined : parseSnapshot(each.newest),
        ageMs: each.matched?.epoch === set.epoch ? this.#clock(each) - each.matched.at : null,
      }));
    // An owner may also force a takeover, unless the service is pinned.
    if (chooseSuccessor(set, copies) !== node.name && !(this.#isFaulty && this.#chance(0.05))) return;
    this.#read(node, ({ value, revision }) => {
      if (
        value.epoch !== set.epoch ||
        value.isPinned ||
        !value.standbys.includes(node.name) ||
        node.newest === undefined
      )
        return;
      if (node.lease.beforeTakeover(value, this.#clock(node)) > 0) this.counts.quickTakeovers += 1;
      this.#swap(node, revision, takenOver(value, node.name, node.newest), () => {
        this.counts.takeovers += 1;
      });
    });
  }

  #handOver(node: SimNode): void {
    const set = this.#observe(node);
    const [to] = set.standbys;
    if (!this.#isAwake(node) || !node.isRunning || to === undefined) return;
    node.isRunning = false;
    const base = this.#snapshot(node);
    if (base === undefined) return;
    this.#write(
      node,
      (record) => handedOver(record, to, base),
      () => {
        this.counts.handovers += 1;
      },
      () => this.#promised.set(set.epoch + 1, node.live?.writes ?? 0),
      set.epoch,
    );
  }

  #pause(node: SimNode, ms: number): void {
    const stop = (): void => {
      this.restartAgent(node);
      node.frozenUntil = this.#now + 2 * ms;
    };
    if (this.#isAwake(node) && !node.entry.value.isPinned)
      this.#write(node, (record) => ({ ...record, isPaused: true }), stop);
  }

  #snapshot({ live, entry }: SimNode): string | undefined {
    if (live?.epoch !== entry.value.epoch) return undefined;
    const id = `${live.epoch}-${this.#now}-0`;
    this.#contents.set(id, live.writes);
    return id;
  }

  /** As `LocalSet.write`: one at a time, and given up after a while. */
  #write(
    node: SimNode,
    change: (set: VolumeSet) => VolumeSet,
    done?: () => void,
    committed?: () => void,
    epoch?: number,
  ): void {
    if (node.isBusy) return;
    const { lease } = node;
    node.isBusy = true;
    let isOpen = node.isBusy;
    const end = (): void => {
      if (isOpen && node.lease === lease) node.isBusy = false;
      isOpen = false;
    };
    this.#after(6_000, end);
    this.#read(node, ({ value, revision }) => {
      const askedAt = this.#clock(node);
      if (
        !isOpen ||
        value.holder !== node.name ||
        !lease.hasWaited(value, askedAt) ||
        value.epoch !== (epoch ?? value.epoch)
      )
        return end();
      const next = { ...change(value), waitMs: 0 };
      if (termsOf(next) !== termsOf(value)) node.tokens = undefined;
      lease.beforeWrite(value, next, askedAt);
      this.#apply(node);
      const onAnswer = (entry: Versioned): void => {
        if (!isOpen) return;
        lease.onWritten(entry, askedAt);
        this.#apply(node);
        end();
        done?.();
      };
      this.#swap(node, revision, next, onAnswer, committed);
    });
  }

  #swap(
    node: SimNode,
    revision: number,
    value: VolumeSet,
    done: (entry: Versioned) => void,
    committed?: () => void,
  ): void {
    const { lease } = node;
    if (!node.reachesQuorum) return;
    this.#after(this.#delay(), () => {
      if (this.#current.revision !== revision) return;
      const entry = { value, revision: revision + 1 };
      this.#log.push(entry);
      committed?.();
      this.#deliver(node, lease, () => {
        if (node.entry.revision < entry.revision) node.entry = entry;
        done(entry);
      });
    });
  }

  #read(node: SimNode, done: (entry: Versioned) => void): void {
    const askedAt = this.#clock(node);
    const { lease } = node;
    if (!node.reachesQuorum) return;
    const entry = this.#current;
    this.#deliver(node, lease, () => {
      if (node.entry.revision < entry.revision) node.entry = entry;
      lease.onRead(this.#observe(node), askedAt);
      this.#apply(node);
      done(node.entry);
    });
  }

  #send(from: SimNode, to: SimNode, run: () => void): void {
    if (from.side === to.side) this.#deliver(to, to.lease, run);
  }

  /** A frozen agent gets it later. Another agent on the same node does not get it. */
  #deliver(node: SimNode, lease: Lease, run: () => void): void {
    this.#after(this.#delay(), () => {
      if (!node.isOn || node.lease !== lease) return;
      if (this.#isAwake(node)) run();
      else this.#deliver(node, lease, run);
    });
  }

  #observe(node: SimNode): VolumeSet {
    node.lease.observe(node.entry, this.#clock(node));
    return node.entry.value;
  }

  #apply(node: SimNode): void {
    node.deadline = node.lease.deadline ?? node.deadline;
    node.isPinSaved = node.lease.isPinned;
  }

  readonly #node = (name: string): SimNode => this.nodes[NAMES.indexOf(name)] as SimNode;
  readonly #isAwake = (node: SimNode): boolean => node.isOn && node.frozenUntil <= this.#now;
  readonly #clock = (node: SimNode): number => this.#now * node.rate;
  readonly #chance = (probability: number): boolean => this.#rng.next() < probability;
  readonly #delay = (): number => (this.#isFaulty && this.#chance(0.1) ? 20_000 : 300) * this.#rng.next();
  readonly #after = (ms: number, run: () => void): void => void this.#events.push({ at: this.#now + ms, run });
}
