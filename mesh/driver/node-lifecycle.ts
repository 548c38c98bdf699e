/**
 * Starts, restarts and stops a node. Nothing is sent before the incarnation is durable, and a failed write ends the incarnation:
 * the node must not promise what it cannot remember.
 */
import * as fs from 'node:fs';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { DiskCalls } from '#core/node/disk.ts';
import type { Millis } from '#core/time/time.ts';
import type { WriteTicket } from '#mesh/consensus/node/log-effects.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import type { Command, Persist, SelfFacts } from '#mesh/node/state/step.ts';
import type { Swarm } from '#mesh/node/swarm.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { DiskGuard } from './disk/disk-guard.ts';
import { createMemoryOverlay } from './disk/memory-overlay.ts';
import { unlessRefused } from './disk/reserve.ts';
import { EffectLoop } from './effect-loop.ts';
import { type Environment, wordsOf } from './environment.ts';
import { measureHandshakeBudget } from './handshake-budget.ts';
import { MESH_PORT, UNKNOWN_CAPABILITIES } from './mesh-node-options.ts';
import type { AddressHint } from './mesh-node.ts';
import { NodeEvents } from './node-events.ts';
import { NodeStorage, type StartReason } from './node-storage.ts';
import { ownAddresses } from './own-addresses.ts';

/** The services that run on top of the node. */
interface Observer {
  readonly onStep: (swarm: Swarm) => void;
  readonly onTurnEnd: () => void;
  readonly onClose: () => void;
}

const READING_COMMANDS: ReadonlySet<Command['kind']> = new Set(['invitations', 'identity-document', 'explain-trust']);

export class NodeLifecycle {
  readonly events: NodeEvents;
  readonly storage: NodeStorage;
  readonly loop: EffectLoop;
  readonly #env: Environment;
  readonly #observer: Observer;
  readonly #disk: DiskGuard;
  readonly #calls: DiskCalls;
  #facts: SelfFacts;
  #running = false;
  /** Whether a write has failed fatally, after which nothing more is written. */
  #failed = false;
  #handshakesPerSecond = 2;
  #restarting: Promise<void> | null = null;
  #statusBeforeRestart: StatusView | undefined;

  constructor(env: Environment, observer: Observer) {
    const { options } = env;
    this.#env = env;
    this.#observer = observer;
    this.events = new NodeEvents(env, () => this.loop.swarm?.self.text ?? null);
    this.storage = new NodeStorage(env, this.events);
    this.loop = new EffectLoop(env, this.events, {
      isRunning: () => this.#running,
      persist: (records) => this.#persist(records),
      refusalOf: (command) => this.#refusalOf(command),
      readPeer: (key) => this.storage.state?.readPeer(key) ?? null,
      restart: (atLeast, reason, fresh) => this.restart(atLeast, reason, fresh),
      onClockJump: (jumpMs) => this.#onJump(jumpMs),
      onStep: observer.onStep,
      onTurnEnd: observer.onTurnEnd,
    });
    this.#disk = new DiskGuard(options, {
      isSoleVoter: () => this.loop.swarm?.voters.length === 1,
      onFullness: (fullness) => this.loop.input({ kind: 'storage', fullness }),
      pause: () => this.loop.input({ kind: 'pause-log' }),
      resume: () => this.restart(0, 'start', null),
    });
    this.#calls = this.#disk.backing(options.disk ?? fs);
    this.#facts = { name: options.name, capabilities: options.capabilities ?? UNKNOWN_CAPABILITIES, conditions: [] };
  }

  get facts(): SelfFacts {
    return this.#facts;
  }

  /** Resolves when the restart under way, if any, is complete. */
  get restarting(): Promise<void> | null {
    return this.#restarting;
  }

  get port(): number {
    return this.loop.pool.port;
  }

  async start(): Promise<void> {
    try {
      this.#handshakesPerSecond = measureHandshakeBudget(this.#env.crypto, this.#env.entropy);
      await this.#orOffline(() => this.#open(0, 'start'));
      this.#checkClockRate();
      await this.loop.pool.listen(this.#env.options.listenHosts, this.#env.options.port ?? MESH_PORT);
    } catch (error) {
      // The first fault is the cause, so an error while closing is only logged.
      await this.#close().catch((reason: unknown) =>
        this.#env.log('warning', `shutdown was incomplete: ${wordsOf(reason)}`),
      );
      throw error;
    }
    this.#running = true;
    this.events.record('NODE_STARTED', 'info', `listens on port ${this.port} as ${this.loop.swarm?.self.text ?? ''}`, {
      port: this.port,
    });
    this.loop.input({ kind: 'listening', addresses: ownAddresses(this.#env.options.listenHosts, this.port) });
    this.#disk.start();
    this.tryPeers(this.#env.options.peers ?? []);
  }

  async stop(): Promise<void> {
    this.#disk.stop();
    if (this.loop.offline !== undefined) await this.#restarting;
    if (!this.#running || this.#failed || this.loop.offline !== undefined) return this.#close();
    this.loop.input({ kind: 'give-way' });
    this.loop.input({ kind: 'stop' });
    this.events.record('NODE_STOPPED', 'info', 'is shutting down');
    this.#running = false;
    await this.loop.pool.drain();
    await this.#close();
  }

  restart(atLeast: number, reason: StartReason, fresh: { readonly aside: string | null } | null): void {
    if (this.#restarting !== null || !this.#running) return;
    this.#replaceSwarm(async () => {
      await Promise.resolve(); // send this turn's queued messages first
      if (fresh === null) this.loop.input({ kind: 'stop' });
      this.#disconnect('the node began a new incarnation before the answer came');
      const state = this.storage.state;
      if (state === null) return;
      await this.#orOffline(async () => {
        if (this.#disk.fault !== undefined) return this.#open(atLeast, reason);
        if (fresh !== null) await this.storage.renewIdentity(state, fresh.aside);
        this.#begin(atLeast, reason, fresh === null);
      });
      this.loop.pool.drop();
      this.loop.input({ kind: 'listening', addresses: ownAddresses(this.#env.options.listenHosts, this.port) });
      this.#disk.onIncarnation();
      this.loop.alarm.set();
    });
  }

  /**
   * Returns the node's status, or undefined if it is not running. During a restart it returns the previous
   * incarnation's status, because features read it from timers, where an error would end the agent.
   */
  status(): StatusView | undefined {
    return this.loop.swarm?.status() ?? (this.#restarting === null ? undefined : this.#statusBeforeRestart);
  }

  persistOrThrow(records: readonly Persist[]): void {
    this.requireDisk();
    if (!this.#persist(records)) this.requireDisk();
  }

  /** Throws while the state folder cannot be written. */
  requireDisk(): void {
    if (this.#disk.fault !== undefined) throw this.#disk.fault;
  }

  tryPeers(peers: readonly string[]): void {
    for (const text of peers) {
      const address = parseAddress(text, this.#env.options.port ?? MESH_PORT);
      if (address !== undefined) this.loop.input({ kind: 'hint', address, meshTag: null, origin: 'typed' });
    }
    this.loop.alarm.set();
  }

  announceSelf(facts: SelfFacts): void {
    this.#facts = facts;
    if (this.#running) this.loop.input({ kind: 'announce-self', facts });
  }

  hint(address: AddressHint): void {
    const { host, port, meshTag, origin } = address;
    if (this.#running) this.loop.input({ kind: 'hint', address: { host, port }, meshTag, origin });
    if (this.#running) this.loop.alarm.set();
  }

  async listenOn(port: number): Promise<void> {
    if (!this.#running || port === this.port) return;
    await this.loop.pool.moveTo(this.#env.options.listenHosts, port);
    this.networkChanged();
  }

  networkChanged(): void {
    if (!this.#running) return;
    this.loop.input({ kind: 'listening', addresses: ownAddresses(this.#env.options.listenHosts, this.port) });
    this.loop.input({ kind: 'network-changed' });
    this.loop.alarm.set();
  }

  #begin(atLeast: number, reason: StartReason, hasRunBefore: boolean): void {
    const live = {
      facts: this.#facts,
      handshakesPerSecond: this.#handshakesPerSecond,
      accessOf: this.loop.served.accessOf,
    };
    this.loop.swarm = this.storage.incarnate(atLeast, reason, hasRunBefore, live);
  }

  #checkClockRate(): void {
    const profile = this.loop.swarm?.status().mesh?.trustProfile;
    if (this.#env.clock.rate === 1 || profile === undefined || profile === 'lab') return;
    throw new Fault(
      ERROR_CODE.clockRateNeedsLabProfile,
      `clock rate ${this.#env.clock.rate} in a mesh of the trust profile ${profile}`,
    );
  }

  /** Releases all resources. Resolves when the port is free. */
  async #close(): Promise<void> {
    this.#running = false;
    this.#disk.stop();
    this.loop.alarm.stop();
    this.#observer.onClose();
    const freed = this.loop.pool.destroy();
    this.loop.rejectPending('the node was stopped before the answer came');
    if (this.#disk.fault !== undefined && this.loop.offline === undefined)
      unlessRefused(() => this.storage.state?.persist(this.#disk.deferred.records));
    if (this.#disk.fault === undefined) this.storage.close();
    else unlessRefused(() => this.storage.close());
    await freed;
  }

  #onDurable(ticket: WriteTicket, fault: unknown): void {
    if (this.#failed || this.#disk.fault !== undefined) return;
    if (fault === undefined) this.loop.input({ kind: 'persisted', ticket });
    else if (this.#disk.survives(fault)) this.#disk.pause(fault);
    else this.#fail(fault);
  }

  #persist(records: readonly Persist[]): boolean {
    let fault = this.#disk.fault;
    try {
      if (fault === undefined) this.storage.state?.persist(records);
    } catch (error) {
      fault = this.#disk.survives(error) ? error : this.#fail(error);
    }
    if (fault === undefined || this.#disk.defer(records, fault)) return true;
    this.#disconnect(fault);
    this.loop.offline = fault;
    this.#disk.set({ mode: 'offline', fault });
    const reopen = (): void => {
      if (this.#running && this.loop.swarm === null) this.#replaceSwarm(() => this.#openOffline(fault));
    };
    if (this.#restarting === null) reopen();
    else this.#restarting.then(reopen, () => undefined);
    return false;
  }

  #refusalOf({ kind }: Command): Fault | undefined {
    const { fault } = this.#disk;
    if (fault === undefined || (this.loop.offline === undefined && READING_COMMANDS.has(kind))) return undefined;
    return kind === 'store' ? new Fault(STORE_ERRORS.unavailable, fault.message, { next: fault }) : fault;
  }

  async #open(atLeast: number, reason: StartReason): Promise<void> {
    const state = this.storage.open(this.#env.options.stateDirectory, this.#calls);
    state.onDurable = (ticket, fault) => this.#onDurable(ticket, fault);
    const hasRunBefore = await this.storage.openIdentity(state);
    if (this.#disk.deferred.records.length > 0) state.persist(this.#disk.deferred.records);
    this.#begin(atLeast, reason, hasRunBefore);
    this.#disk.deferred.clear();
    this.loop.offline = undefined;
    this.#disk.set({ mode: 'ok' });
  }

  async #orOffline(action: () => Promise<void>): Promise<void> {
    try {
      await action();
    } catch (error) {
      if (!this.#disk.survives(error)) throw error;
      await this.#openOffline(error);
    }
  }

  /** Loads the stored state for reading. The incarnation exists only in memory, so nothing that it signs may leave the process. */
  async #openOffline(fault: Fault): Promise<void> {
    this.loop.offline = fault;
    const state = this.storage.open(this.#env.options.stateDirectory, createMemoryOverlay(), false);
    if (!(await this.storage.openIdentity(state))) throw fault;
    this.#begin(0, 'start', true);
    this.#disk.set({ mode: 'offline', fault });
    if (this.loop.swarm !== null) this.#observer.onStep(this.loop.swarm);
  }

  #disconnect(why: string | Fault): void {
    this.#statusBeforeRestart = this.loop.swarm?.status() ?? this.#statusBeforeRestart;
    this.loop.swarm = null;
    this.loop.pool.drop();
    this.loop.rejectPending(why);
    if (typeof why !== 'string') this.#observer.onTurnEnd();
  }

  #replaceSwarm(replace: () => Promise<void>): void {
    this.#restarting = replace();
    this.#restarting.then(
      () => {
        this.#restarting = null;
      },
      (error: unknown) => {
        this.#restarting = null;
        this.#fail(error);
      },
    );
  }

  /** Stops the node after a failed write, and leaves recovery to the process. */
  #fail(error: unknown): never {
    this.#env.log('error', `state cannot be written, the node stops: ${wordsOf(error)}`);
    this.loop.swarm = null;
    this.#failed = true;
    void this.loop.pool.destroy();
    const { fatal } = this.#env.options;
    if (fatal !== undefined) fatal(error);
    throw error;
  }

  #onJump(jumpMs: Millis): void {
    const rounded = Math.round(jumpMs);
    this.events.record(
      'CLOCK_JUMP',
      'warning',
      `the clock jumped by ${rounded} ms against the monotonic one; a new incarnation begins`,
      { jumpMs: rounded },
    );
    this.restart(0, 'clock-jump', null);
  }
}
