/**
 * Starts, restarts and stops a node. Nothing is sent before the incarnation is durable, and a failed write ends the node: it must
 * not sign what it cannot remember.
 */
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import type { WriteTicket } from '#mesh/consensus/node/log-effects.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import type { Persist, SelfFacts } from '#mesh/node/state/step.ts';
import type { Swarm } from '#mesh/node/swarm.ts';
import { DiskSpaceMonitor } from './disk-space.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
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

export class NodeLifecycle {
  readonly events: NodeEvents;
  readonly storage: NodeStorage;
  readonly loop: EffectLoop;
  readonly #env: Environment;
  readonly #observer: Observer;
  readonly #space: DiskSpaceMonitor;
  #facts: SelfFacts;
  #running = false;
  /** State could not be written: there is nothing in order any more, and nothing more is written. */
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
      persist: (records) => this.persist(records),
      readPeer: (key) => this.storage.state?.readPeer(key) ?? null,
      restart: (atLeast, reason, fresh) => this.restart(atLeast, reason, fresh),
      onClockJump: (jumpMs) => this.#onJump(jumpMs),
      onStep: observer.onStep,
      onTurnEnd: observer.onTurnEnd,
    });
    this.#space = new DiskSpaceMonitor(options.stateDirectory, (fullness) => this.loop.input({ kind: 'storage', fullness }));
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
    const state = this.storage.open(this.#env.options.stateDirectory);
    state.onDurable = (ticket, fault) => this.#onDurable(ticket, fault);
    try {
      const hasRunBefore = await this.storage.openIdentity(state);
      this.#handshakesPerSecond = measureHandshakeBudget(this.#env.crypto, this.#env.entropy);
      this.#begin(0, 'start', hasRunBefore);
      this.#checkClockRate();
      await this.loop.pool.listen(this.#env.options.listenHosts, this.#env.options.port ?? MESH_PORT);
    } catch (error) {
      // What cannot be closed either is no news: the first fault is the cause.
      await this.#close().catch((reason: unknown) => this.#env.log('warning', `shutdown was incomplete: ${wordsOf(reason)}`));
      throw error;
    }
    this.#running = true;
    this.#space.start();
    this.events.record('NODE_STARTED', 'info', `listens on port ${this.port} as ${this.loop.swarm?.self.text ?? ''}`, { port: this.port });
    this.loop.input({ kind: 'listening', addresses: ownAddresses(this.#env.options.listenHosts, this.port) });
    this.tryPeers(this.#env.options.peers ?? []);
  }

  async stop(): Promise<void> {
    if (!this.#running || this.#failed) return this.#close();
    this.loop.input({ kind: 'give-way' });
    this.loop.input({ kind: 'stop' });
    this.events.record('NODE_STOPPED', 'info', 'is shutting down');
    this.#running = false;
    await this.loop.pool.drain();
    await this.#close();
  }

  restart(atLeast: number, reason: StartReason, fresh: { readonly aside: string | null } | null): void {
    if (this.#restarting !== null || !this.#running) return;
    this.#restarting = (async () => {
      await Promise.resolve(); // what this turn still has to say goes out first
      if (fresh === null) this.loop.input({ kind: 'stop' });
      this.#statusBeforeRestart = this.loop.swarm?.status();
      this.loop.swarm = null;
      this.loop.pool.drop();
      this.loop.rejectPending('the node began a new incarnation before the answer came');
      const state = this.storage.state;
      if (state === null) return;
      if (fresh !== null) await this.storage.renewIdentity(state, fresh.aside);
      this.#begin(atLeast, reason, fresh === null);
      this.loop.input({ kind: 'listening', addresses: ownAddresses(this.#env.options.listenHosts, this.port) });
      this.loop.alarm.set();
    })();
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

  /** Between incarnations it is the last one's, because features read it from timers, where an error would end the agent. */
  status(): StatusView | undefined {
    return this.loop.swarm?.status() ?? (this.#restarting === null ? undefined : this.#statusBeforeRestart);
  }

  persist(records: readonly Persist[]): void {
    try {
      this.storage.state?.persist(records);
    } catch (error) {
      this.#fail(error);
    }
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
    const live = { facts: this.#facts, handshakesPerSecond: this.#handshakesPerSecond, accessOf: this.loop.served.accessOf };
    this.loop.swarm = this.storage.incarnate(atLeast, reason, hasRunBefore, live);
  }

  #checkClockRate(): void {
    const profile = this.loop.swarm?.status().mesh?.trustProfile;
    if (this.#env.clock.rate === 1 || profile === undefined || profile === 'lab') return;
    throw new Fault('RN-MESH-031', `clock rate ${this.#env.clock.rate} in a mesh of the trust profile ${profile}`);
  }

  /** Everything is let go; resolves when the port is free. */
  async #close(): Promise<void> {
    this.#running = false;
    this.#space.stop();
    this.loop.alarm.stop();
    this.#observer.onClose();
    const freed = this.loop.pool.destroy();
    this.loop.rejectPending('the node was stopped before the answer came');
    this.storage.close();
    await freed;
  }

  #onDurable(ticket: WriteTicket, fault: unknown): void {
    if (this.#failed) return;
    if (fault !== undefined) this.#fail(fault);
    this.loop.input({ kind: 'persisted', ticket });
  }

  /** The node's memory failed: nothing more is said, the process above decides. */
  #fail(error: unknown): never {
    this.#env.log('error', `state cannot be written, the node stops: ${wordsOf(error)}`);
    this.loop.swarm = null;
    this.#failed = true;
    // The next start needs room to say so.
    this.#space.release();
    void this.loop.pool.destroy();
    const { fatal } = this.#env.options;
    if (fatal !== undefined) fatal(error);
    throw error;
  }

  #onJump(jumpMs: Millis): void {
    const rounded = Math.round(jumpMs);
    this.events.record('CLOCK_JUMP', 'warning', `the clock jumped by ${rounded} ms against the monotonic one; a new incarnation begins`, { jumpMs: rounded });
    this.restart(0, 'clock-jump', null);
  }
}
