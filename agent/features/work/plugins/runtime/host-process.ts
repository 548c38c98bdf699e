/** A running JavaScript plugin, seen from the agent. Nothing that its process sends is trusted. */
import type { Readable } from 'node:stream';
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { SECOND } from '#core/time/time.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import type { Manifest } from '../model/manifest.ts';
import { TIERS } from '../model/tiers.ts';
import type { Activity } from './activity.ts';
import type { Broker } from './broker.ts';
import { readPayload } from './http.ts';
import type { Prepared } from './launcher.ts';
import { describeExit, type Runtime, type SkillCall } from './runtime.ts';

const PINGS = 6;
/** The call id that the messages `load` and `stop` use. */
const LIFECYCLE = 0;

const messageSchema = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['booted', 'pong']) }),
  z.object({ type: z.literal('result'), id: z.int(), value: z.unknown().optional(), error: z.string().optional() }),
  z.object({
    type: z.literal('request'),
    id: z.int(),
    method: z.string().max(64),
    input: z.record(z.string(), z.unknown()),
  }),
  z.object({ type: z.literal('log'), text: z.string() }),
  z.object({ type: z.literal('denied'), attempt: z.string() }),
  z.object({ type: z.literal('used'), permission: z.literal('read') }),
]);
type Message = z.infer<typeof messageSchema>;

interface OpenCall {
  resolve(value: unknown): void;
  reject(error: Error): void;
  readInput?: (() => Promise<string>) | undefined;
}

interface Parts {
  readonly prepared: Prepared;
  readonly activity: Activity;
  readonly broker: Broker;
  readonly onCrash: (reason: string) => void;
}

export class HostProcess implements Runtime {
  readonly #parts: Parts;
  readonly #child: ReturnType<Prepared['startHost']>;
  readonly #calls = new Map<number, OpenCall>();
  readonly #ended = new AbortController();
  readonly #exited: Promise<void>;
  #lastId = LIFECYCLE;
  #missedPings = 0;
  #window = { startedAt: 0, messages: 0 };
  #phase: 'booting' | 'loading' | 'running' | 'stopping' = 'booting';
  #failure: string | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#child = parts.prepared.startHost();
    this.#readLines(this.#child.stdout, (line) =>
      line.startsWith('{"type"') ? this.#receive(line) : parts.activity.log(line),
    );
    this.#readLines(this.#child.stderr, (line) => parts.activity.log(line));
    const watchdog = systemClock.every(LIMITS.watchdogMs / PINGS, () => this.#ping()).unref();
    this.#exited = this.#child.exited
      .then((code) => describeExit(code, parts.prepared.tier), messageOf)
      .then((exit) => {
        clearInterval(watchdog);
        this.#ended.abort();
        this.#failure ??= this.#phase === 'stopping' ? 'the plugin was stopped' : exit;
        const reason = this.#failure;
        if (this.#phase === 'running') parts.onCrash(reason);
        for (const call of this.#calls.values()) call.reject(new Error(reason));
        parts.prepared.dispose();
      });
  }

  async load({ main, permissions, skills, queries }: Manifest, node: string, stopping: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([stopping, AbortSignal.timeout(LIMITS.startMsMax)]);
    try {
      await this.#exchange(LIFECYCLE, null, signal);
      await this.#child.limitCpu();
      await this.#exchange(
        LIFECYCLE,
        { type: 'load', main, node, permissions, skills: Object.keys(skills), queries: Object.keys(queries) },
        signal,
      );
      if (this.#ended.signal.aborted) throw new Error(this.#failure);
      this.#phase = 'running';
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  async runSkill(name: string, { args, stdin, stdout, signal }: SkillCall): Promise<number> {
    let input: Promise<string> | undefined;
    this.#lastId += 1;
    const id = this.#lastId;
    const value = await this.#exchange(id, { type: 'call', id, kind: 'skills', name, args }, signal, () => {
      input ??= readPayload(stdin, 'the input');
      return input;
    });
    const text = typeof value === 'string' || value === undefined ? (value ?? '') : JSON.stringify(value);
    if (text.length > LIMITS.payloadBytesMax)
      throw new Error(`the result is larger than ${formatBytes(LIMITS.payloadBytesMax)}`);
    if (text !== '') stdout.write(text.endsWith('\n') ? text : `${text}\n`);
    return 0;
  }

  query(name: string, signal: AbortSignal): Promise<unknown> {
    this.#lastId += 1;
    const id = this.#lastId;
    return this.#exchange(id, { type: 'call', id, kind: 'queries', name, args: [] }, signal);
  }

  async stop(): Promise<void> {
    const { graceMs } = TIERS[this.#parts.prepared.tier];
    const isGraceful = this.#phase === 'running' && graceMs > 0;
    this.#phase = 'stopping';
    if (isGraceful)
      await this.#exchange(LIFECYCLE, { type: 'stop' }, AbortSignal.timeout(graceMs)).catch((error: unknown) =>
        this.#parts.activity.log(`stop: ${messageOf(error)}`),
      );
    this.#child.stop();
    await this.#exited;
  }

  #exchange(
    id: number,
    message: object | null,
    signal: AbortSignal,
    readInput?: () => Promise<string>,
  ): Promise<unknown> {
    if (this.#failure !== undefined) return Promise.reject(new Error(this.#failure));
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const abort = (): void => reject(new Error('it did not finish in time'));
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    this.#calls.set(id, { resolve, reject, readInput });
    if (message !== null) this.#send(message);
    return promise.finally(() => {
      this.#calls.delete(id);
      signal.removeEventListener('abort', abort);
    });
  }

  #send(message: object): void {
    const { stdin } = this.#child;
    if (stdin?.writable !== true) return;
    if (stdin.writableLength > LIMITS.openRequestsMax * LIMITS.payloadBytesMax)
      this.#kill('it does not read its messages');
    else stdin.write(`${JSON.stringify(message)}\n`);
  }

  #ping(): void {
    // A starting plugin is not pinged: compiling blocks its process, and the start has its own deadline.
    if (this.#phase === 'booting' || this.#phase === 'loading') return;
    this.#missedPings += 1;
    if (this.#missedPings > PINGS) this.#kill(`it did not respond for ${formatDuration(LIMITS.watchdogMs)}`);
    else this.#send({ type: 'ping' });
  }

  #kill(reason: string): void {
    if (this.#failure !== undefined) return;
    this.#failure = reason;
    this.#child.stop();
  }

  #readLines(stream: Readable, onLine: (line: string) => void): void {
    let partial = '';
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      if (this.#failure !== undefined) return;
      const lines = chunk.split('\n');
      lines[0] = partial + (lines[0] ?? '');
      partial = lines.pop() ?? '';
      if (partial.length > LIMITS.messageBytesMax)
        this.#kill(`it sent a message of more than ${formatBytes(LIMITS.messageBytesMax)}`);
      for (const line of lines) if (this.#admitMessage()) onLine(line);
    });
  }

  /**
   * Counts a message from the plugin, and kills the plugin if it exceeds the rate limit. Returns whether the message
   * may be handled. Each call that the agent makes allows one more message, for its result.
   */
  #admitMessage(): boolean {
    const now = systemClock.mono();
    if (now - this.#window.startedAt > SECOND) this.#window = { startedAt: now, messages: this.#lastId };
    this.#window.messages += 1;
    if (this.#window.messages - this.#lastId > LIMITS.messagesPerSecondMax)
      this.#kill('it flooded the agent with messages');
    return this.#failure === undefined;
  }

  #receive(line: string): void {
    let message: Message;
    try {
      message = messageSchema.parse(JSON.parse(line));
    } catch {
      return this.#kill('it sent a malformed message');
    }
    const { activity } = this.#parts;
    if (message.type === 'result') {
      const call = this.#calls.get(message.id);
      if (message.error === undefined) call?.resolve(message.value);
      else call?.reject(new Error(message.error.slice(0, LIMITS.logCharactersMax)));
    } else if (message.type === 'request') void this.#serve(message);
    else if (message.type === 'log') activity.log(message.text);
    else if (message.type === 'denied') activity.denied(message.attempt);
    else if (message.type === 'used') activity.used(message.permission);
    else if (message.type === 'pong') this.#missedPings = 0;
    else if (this.#phase === 'booting') {
      this.#phase = 'loading';
      this.#calls.get(LIFECYCLE)?.resolve(null);
    }
  }

  async #serve({ id, method, input }: Extract<Message, { type: 'request' }>): Promise<void> {
    try {
      const readInput = this.#calls.get(Number(input['call']))?.readInput;
      const value = await (method === 'input'
        ? (readInput?.() ?? '')
        : this.#parts.broker(method, input, this.#ended.signal));
      this.#send({ type: 'reply', id, value });
    } catch (error) {
      this.#send({ type: 'reply', id, error: messageOf(error) });
    }
  }
}
