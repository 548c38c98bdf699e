/** The sync gates of one machine. */
import { AsyncResource } from 'node:async_hooks';
import type { GapCause, GateState, SyncGates } from '#agent/platform/workloads/sync-gate/calls.ts';
import type { FakeHost } from './host.ts';

const THAW_CHECK_MS = 250;

interface Services {
  /** An object that stays the same while the service runs. */
  runOf(service: string): object | undefined;
  isFrozen(service: string): boolean;
}

interface Call {
  /** Infinity for a call that only `open` lets return. */
  readonly ticket: number;
  readonly run: object | undefined;
  readonly onReturn: () => void;
}

class Gate {
  isHolding = false;
  calls: readonly Call[] = [];
  syncs = 0;
  gap: { readonly cause: GapCause; readonly run: object | undefined } | undefined;
}

export class FakeSyncGates {
  isSupported = true;
  /** The services that have been told to stop. */
  readonly stopping = new Set<string>();
  /** The services whose containers have saved files beside a mounted file. They outlive a boot. */
  readonly withFilesBeside = new Set<string>();
  /** The services whose files beside a mounted file are small enough to copy, and whether that copy succeeds. */
  readonly storing = new Map<string, 'succeeds' | 'fails'>();
  /** The services whose next start gets the filter, and the runs that have started without it. */
  readonly #filtered = new Set<string>();
  readonly #unfilteredRuns = new WeakSet<object>();
  readonly #host: FakeHost;
  readonly #services: Services;
  readonly #gates = new Map<string, Gate>();
  #attached = new Set<string>();
  #listeners = new Set<(service: string) => void>();
  #tickets = 0;

  constructor(host: FakeHost, services: Services) {
    this.#host = host;
    this.#services = services;
  }

  /** The port of a new agent. The earlier agent gets no more events. */
  connect(): SyncGates {
    this.#attached = new Set();
    this.#listeners = new Set();
    return {
      attach: (service) =>
        this.#host.call('gates.attach', 20, () => {
          if (!this.#attached.has(service)) this.#of(service).syncs = 0;
          this.#attached.add(service);
          this.#filtered.add(service);
          if (this.#of(service).calls.length > 0) this.#notify(service);
        }),
      exempt: (service) => void this.#filtered.delete(service),
      isStopping: (service) => this.#host.call('gates.isStopping', 10, () => this.stopping.has(service)),
      findFileBeside: async (service) => {
        const isRunning = this.#services.runOf(service) !== undefined;
        const isStored = isRunning ? this.storing.has(service) : this.storing.get(service) === 'succeeds';
        return this.withFilesBeside.has(service) && !isStored ? '/app/app.db-wal' : undefined;
      },
      keptContainers: () => [],
      removeKeptContainers: () => Promise.resolve(),
      hold: (service) => {
        this.#of(service).isHolding = true;
      },
      open: (service) => {
        this.#of(service).isHolding = false;
        this.#release(service, Infinity);
      },
      release: (service, ticket) => this.#release(service, ticket),
      state: (service) => this.state(service),
      onChange: (listener) => {
        // The timer belongs to the agent, so a dead agent gets no event.
        const deliver = AsyncResource.bind((service: string) => void setImmediate(listener, service));
        this.#listeners.add(deliver);
        return () => this.#listeners.delete(deliver);
      },
    };
  }

  state(service: string): GateState {
    const { isHolding, calls, syncs } = this.#of(service);
    const cause = this.#gapOf(service);
    const isAttached = this.#attached.has(service);
    return {
      isHolding,
      waiting: isAttached ? calls.findLast(({ ticket }) => ticket < Infinity)?.ticket : undefined,
      syncs: isAttached ? syncs : 0,
      gap: this.withFilesBeside.has(service) ? { cause: 'synchronous-writes', isBesideFile: true } : cause && { cause },
    };
  }

  /** Call this when all of the service's programs start anew. */
  onStart(service: string): void {
    const run = this.#services.runOf(service);
    if (run !== undefined) this.#unfilteredRuns[this.#filtered.has(service) ? 'delete' : 'add'](run);
  }

  /** A program syncs a file beside a mounted one. */
  syncBeside(service: string, onReturn: () => void): void {
    this.withFilesBeside.add(service);
    this.#enter(service, Infinity, onReturn);
  }

  /** A program's `fsync`. It never returns once the service has ended. */
  sync(service: string, onReturn: () => void): void {
    const isBlocked = this.#of(service).calls.some(({ ticket }) => ticket === Infinity);
    if (this.#gapOf(service) !== undefined && !isBlocked) return onReturn();
    this.#of(service).syncs += 1;
    this.#tickets += 1;
    this.#enter(service, this.#tickets, onReturn);
  }

  /** A program opens a file with `O_SYNC`. Once that has returned, its syncs pass the gate. */
  bypass(service: string, onReturn: () => void): void {
    this.setGap(service, 'synchronous-writes');
    this.#enter(service, Infinity, onReturn);
  }

  /** The gap lasts until the service ends. */
  setGap(service: string, cause: GapCause): void {
    const run = this.#services.runOf(service);
    if (cause === 'started-ungated' && run !== undefined) this.#unfilteredRuns.add(run);
    else this.#of(service).gap = { cause, run };
    this.#notify(service);
  }

  powerCut(): void {
    this.#gates.clear();
    this.#filtered.clear();
    this.stopping.clear();
  }

  #gapOf(service: string): GapCause | undefined {
    const { gap } = this.#of(service);
    if (!this.isSupported) return 'unsupported';
    if (this.#unfilteredRuns.has(this.#services.runOf(service) ?? {})) return 'started-ungated';
    return gap?.run === this.#services.runOf(service) ? gap?.cause : undefined;
  }

  #enter(service: string, ticket: number, onReturn: () => void): void {
    const gate = this.#of(service);
    if (!gate.isHolding) return onReturn();
    gate.calls = [...gate.calls, { ticket, run: this.#services.runOf(service), onReturn }];
    this.#notify(service);
  }

  #release(service: string, upTo: number): void {
    const gate = this.#of(service);
    const released = gate.calls.filter(({ ticket }) => ticket <= upTo);
    gate.calls = gate.calls.filter(({ ticket }) => ticket > upTo);
    for (const call of released) this.#host.after(0, () => this.#return(service, call));
  }

  #return(service: string, call: Call): void {
    if (call.run !== this.#services.runOf(service)) return;
    if (this.#services.isFrozen(service)) this.#host.after(THAW_CHECK_MS, () => this.#return(service, call));
    else call.onReturn();
  }

  #notify(service: string): void {
    if (this.#attached.has(service)) for (const listener of this.#listeners) listener(service);
  }

  #of(service: string): Gate {
    const gate = this.#gates.get(service) ?? new Gate();
    this.#gates.set(service, gate);
    return gate;
  }
}
