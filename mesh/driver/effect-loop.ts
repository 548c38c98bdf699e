/**
 * Feeds inputs to the pure node and performs its effects in order: persist, send, publish, set the timer. Every command and call
 * gets exactly one reply, also when the node stops.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import type { Instant, Millis } from '#core/time/time.ts';
import { isQuiet } from '#mesh/node/state/effects.ts';
import { SlotTable } from '#mesh/node/state/slot-table.ts';
import type {
  Command,
  IncomingResponse,
  IncomingCall,
  Persist,
  Refusal,
  SwarmEffects,
  SwarmInput,
} from '#mesh/node/state/step.ts';
import type { Swarm } from '#mesh/node/swarm.ts';
import { createTcpTransport } from '#mesh/transport/tcp.ts';
import type { RpcMethod } from '#mesh/wire/rpc-method.ts';
import { Alarm } from './alarm.ts';
import { ConnectionPool } from './connection-pool.ts';
import type { Environment } from './environment.ts';
import type { NodeEvents } from './node-events.ts';
import type { StartReason } from './node-storage.ts';
import { RpcServer } from './rpc-server.ts';
import { currentRequester } from './requester.ts';

/** A pending command or call. `verb` decodes a peer's response. */
interface Pending {
  readonly verb: RpcMethod<unknown, unknown> | null;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
}

/** What the loop needs from the node's lifecycle. */
interface LoopHost {
  readonly isRunning: () => boolean;
  /** Writes the records. Returns false if the node went offline because they cannot be written. */
  readonly persist: (records: readonly Persist[]) => boolean;
  /** Returns the fault with which to refuse this command because of the disk's state, or undefined if it may run. */
  readonly refusalOf: (command: Command) => Fault | undefined;
  readonly readPeer: (key: string) => Uint8Array | null;
  readonly restart: (atLeast: number, reason: StartReason, fresh: { readonly aside: string | null } | null) => void;
  readonly onClockJump: (jumpMs: Millis) => void;
  readonly onStep: (swarm: Swarm) => void;
  readonly onTurnEnd: () => void;
}

const FLUSH: SwarmInput = { kind: 'flush' };

export class EffectLoop {
  readonly pool: ConnectionPool;
  readonly alarm: Alarm;
  readonly served = new RpcServer({
    answer: (call, shape, answer) => {
      if (this.swarm !== null && this.offline === undefined)
        this.#perform(this.swarm.answer(call, shape, answer, this.#now()));
    },
    refuse: (call, code, text) => this.input({ kind: 'refuse', call, code, text }),
    onInvalid: (from, method) => this.swarm?.monitor.countInvalid(from, method),
  });
  /** The node's protocol state machine. Null before the start, between incarnations and after a failed write. */
  swarm: Swarm | null = null;
  /**
   * The disk fault because of which the node is offline. While it is set, the swarm is only read: it gets no input, and
   * none of its effects is performed.
   */
  offline: Fault | undefined;
  readonly #env: Environment;
  readonly #events: NodeEvents;
  readonly #host: LoopHost;
  readonly #pending = new SlotTable<Pending>();
  readonly #commands: Extract<SwarmInput, { kind: 'command' }>[] = [];
  /** The time of the current event-loop turn, read once per turn. */
  #turn: Instant | null = null;
  #flushScheduled = false;

  constructor(env: Environment, events: NodeEvents, host: LoopHost) {
    this.#env = env;
    this.#events = events;
    this.#host = host;
    this.pool = new ConnectionPool(env.options.transport ?? createTcpTransport(), (input) => this.input(input));
    this.pool.offlineReason = () =>
      this.offline && (this.offline.code === ERROR_CODE.diskFull ? 'disk-full' : 'disk-read-only');
    this.pool.isOpen = (id) => this.swarm?.isOpen(id) === true;
    this.alarm = new Alarm(this.#env.clock, {
      wakeAt: () => (this.#host.isRunning() && this.offline === undefined ? this.swarm?.wakeAt : undefined),
      stalled: (lagMs) => this.input({ kind: 'stalled', lagMs }),
      jumped: (jumpMs) => this.#host.onClockJump(jumpMs),
      ring: (now) => {
        this.#turn = now;
        this.input({ kind: 'tick' });
      },
    });
  }

  input(input: SwarmInput): void {
    const swarm = this.swarm;
    if (swarm === null || this.offline !== undefined) return;
    this.#perform(swarm.step(input, this.#now()));
    // After a failed write, the swarm's state is ahead of the disk and must not be published.
    if (this.swarm === swarm) this.#host.onStep(swarm);
  }

  command<Value>(command: Command): Promise<Value> {
    return new Promise((resolve: (value: Value) => void, reject: (error: unknown) => void) => {
      const refusal = this.#host.refusalOf(command);
      if (refusal !== undefined) return reject(refusal);
      if (!this.#host.isRunning() || this.swarm === null)
        return reject(new Fault(ERROR_CODE.nodeStopped, 'the node is not running'));
      const id = this.#pending.add({ verb: null, resolve, reject });
      this.#commands.push({ kind: 'command', id, command, requester: currentRequester() });
      if (this.#commands.length === 1) process.nextTick(this.#decide);
    });
  }

  ask<Request, Response>(
    aidOrName: string,
    verb: RpcMethod<Request, Response>,
    question: Request,
    timeoutMs: Millis,
  ): Promise<Response> {
    return new Promise((resolve, reject: (error: unknown) => void) => {
      const swarm = this.swarm;
      if (this.offline !== undefined) return reject(this.offline);
      if (swarm === null) return reject(new Fault(ERROR_CODE.nodeStopped, 'the node is not running'));
      const id = this.#pending.add({ verb, resolve, reject });
      this.#perform(swarm.ask(id, aidOrName, verb, question, timeoutMs, this.#now()));
    });
  }

  /** Fails every command and call that still waits. */
  rejectPending(why: string | Fault): void {
    this.#commands.length = 0;
    this.#turn = null;
    for (const { reject } of this.#pending.takeAll())
      reject(typeof why === 'string' ? new Fault(ERROR_CODE.nodeStopped, why) : why);
  }

  #now(): Instant {
    this.#turn ??= this.#env.clock.now();
    return this.#turn;
  }

  #perform(effects: SwarmEffects): void {
    if (isQuiet(effects)) return this.#goOn(effects);
    if (effects.persist.length === 0 || this.#host.persist(effects.persist)) this.#carryOut(effects);
  }

  /** Performs the effects that follow persistence. */
  #carryOut(effects: SwarmEffects): void {
    for (const { connection, bytes } of effects.send) this.pool.send(connection, bytes);
    for (const { connection, abort } of effects.close) this.pool.close(connection, abort === true);
    for (const { connection, address } of effects.dial) this.pool.dial(connection, address);
    for (const { connection, paused } of effects.pause) this.pool.pause(connection, paused);
    if (effects.events.length > 0) this.#events.publish(effects.events);
    for (const reply of effects.replies) {
      const pending = this.#pending.take(reply.id);
      if (pending === undefined) continue;
      if (reply.kind === 'done') pending.resolve(reply.value as never);
      else pending.reject(faultOf(reply.refusal));
    }
    for (const answer of effects.answers) this.#onAnswer(answer);
    if (effects.calls.length > 0) this.#serveAll(effects.calls, effects.answers.length === 0);
    for (const host of effects.neighbours) {
      const mac = this.pool.macOf(host);
      if (mac !== null) this.input({ kind: 'neighbour', host, mac });
    }
    for (const key of effects.recheck) this.input({ kind: 'stored-record', key, record: this.#host.readPeer(key) });
    if (effects.reincarnate !== null) this.#host.restart(effects.reincarnate.atLeast, effects.reincarnate.why, null);
    for (const record of effects.persist)
      if (record.kind === 'forget-mesh') this.#host.restart(0, 'start', { aside: record.aside ?? null });
    this.#goOn(effects);
  }

  /** Schedules a flush if messages are queued, otherwise ends the turn. */
  #goOn({ flushWanted, replies }: SwarmEffects): void {
    if (flushWanted) this.#scheduleFlush(replies.length > 0);
    else if (!this.#flushScheduled) this.#endTurn();
  }

  #endTurn(): void {
    const { mono } = this.#now();
    this.#turn = null;
    this.alarm.review(mono);
    if (this.#host.isRunning()) this.#host.onTurnEnd();
  }

  #scheduleFlush(afterReplies = false): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    // After the promise jobs of this turn: everything they send goes out in the same frame.
    if (afterReplies) queueMicrotask(() => process.nextTick(this.#decideAndFlush));
    else process.nextTick(this.#flush);
  }

  /**
   * Runs the queued commands and then flushes. A caller that just got its reply often writes again, and the new entry
   * then shares a frame with the commit of the previous entry.
   */
  readonly #decideAndFlush = (): void => {
    this.#decide();
    this.#flush();
  };

  readonly #flush = (): void => {
    this.#flushScheduled = false;
    const swarm = this.swarm;
    if (swarm === null || this.offline !== undefined) return;
    const effects = swarm.step(FLUSH, this.#now());
    this.#perform(effects);
    for (const { connection } of effects.send) swarm.afterWrite(connection);
  };

  /** Runs all commands of one event-loop turn together, with a single sync. */
  readonly #decide = (): void => {
    const swarm = this.swarm;
    const commands = this.#commands.splice(0);
    if (!this.#host.isRunning() || swarm === null || commands.length === 0) return;
    try {
      this.input({ kind: 'commands', commands });
      if (commands.some(({ command }) => command.kind !== 'store')) this.alarm.set();
    } catch (error) {
      // None of the commands ran, so reject them all.
      for (const { id } of commands) this.#pending.take(id)?.reject(error);
    }
  };

  #onAnswer({ id, record, start, end }: IncomingResponse): void {
    const pending = this.#pending.take(id);
    if (pending === undefined) return;
    const reader = new RmpReader(record, start, end);
    const answer = pending.verb?.response.read(reader);
    if (answer !== undefined && reader.atEnd) pending.resolve(answer as never);
    else
      pending.reject(
        new Fault(ERROR_CODE.peerRefused, 'the response cannot be read; check that both agents are the same version'),
      );
  }

  /** Serves a batch of calls, and flushes the responses together: at once if nothing else is pending, otherwise after the handlers' promises. */
  #serveAll(calls: readonly IncomingCall[], isAll: boolean): void {
    const mayEnd = isAll && !this.#flushScheduled;
    this.#flushScheduled ||= mayEnd;
    let areAnswered = true;
    for (const call of calls) areAnswered = this.served.onCall(call) && areAnswered;
    if (!mayEnd) return;
    this.#flushScheduled = false;
    if (areAnswered) this.#flush();
    else this.#scheduleFlush();
  }
}

function faultOf(refusal: Refusal): Fault {
  return new Fault(refusal.code, refusal.text, refusal.next === undefined ? {} : { next: refusal.next });
}
