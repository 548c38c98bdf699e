/**
 * A minimal client of Serf's RPC, to join and to list members. A message is a msgpack header and an optional body, over
 * TCP.
 */
import { connect, type Socket } from 'node:net';
import { pack, unpackMultiple } from 'msgpackr';

/** A member, as one agent lists it. */
export interface SerfMember {
  readonly Name: string;
  readonly Status: string;
}

const STILL_MS_MAX = 1_000;

/** An RPC connection to one Serf agent. Calls run one at a time. */
export class SerfClient {
  readonly #socket: Socket;
  #sequence = 0;
  #bytes = Buffer.alloc(0);
  #onBytes: () => void = () => undefined;
  /** The most recent call, which the next call waits for. */
  #last: Promise<unknown> = Promise.resolve();

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#bytes = Buffer.concat([this.#bytes, chunk]);
      this.#onBytes();
    });
    socket.on('error', () => undefined);
  }

  /**
   * Connects to a Serf agent. The connection closes after a second of silence, because the agent's cable may have been
   * pulled.
   */
  static async open(host: string, port: number): Promise<SerfClient> {
    const socket = connect({ host, port, noDelay: true });
    socket.setTimeout(STILL_MS_MAX, () => socket.destroy());
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve);
      socket.once('error', reject);
      socket.once('close', () => reject(new Error('nothing answers')));
    });
    socket.removeAllListeners('close');
    const client = new SerfClient(socket);
    await client.#call('handshake', { Version: 1 }, 1);
    return client;
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  async members(): Promise<readonly SerfMember[]> {
    const [, body] = await this.#call('members', null, 2);
    return (body as { readonly Members: readonly SerfMember[] }).Members;
  }

  async join(address: string): Promise<void> {
    await this.#call('join', { Existing: [address], Replay: false }, 2);
  }

  close(): void {
    this.#socket.destroy();
  }

  /**
   * Queues an RPC call, and returns the values of its response. `parts` is their number: 1 for a header, 2 with a body.
   */
  #call(command: string, body: object | null, parts: number): Promise<readonly unknown[]> {
    const call = this.#last.then(() => this.#exchange(command, body, parts));
    this.#last = call.catch(() => undefined);
    return call;
  }

  async #exchange(command: string, body: object | null, parts: number): Promise<readonly unknown[]> {
    if (this.#socket.destroyed) throw new Error('the agent is gone');
    this.#sequence += 1;
    this.#socket.write(pack({ Command: command, Seq: this.#sequence }));
    if (body !== null) this.#socket.write(pack(body));
    return new Promise((resolve, reject) => {
      this.#socket.once('close', () => reject(new Error('the agent is gone')));
      this.#onBytes = () => {
        const values = whole(this.#bytes);
        const [header] = values;
        const fault = (header as { readonly Error?: string } | undefined)?.Error ?? '';
        if (fault === '' && values.length < parts) return;
        this.#bytes = Buffer.alloc(0);
        this.#socket.removeAllListeners('close');
        if (fault === '') resolve(values);
        else reject(new Error(`serf: ${fault}`));
      };
      this.#onBytes();
    });
  }
}

/** Decodes all msgpack values in the buffer. Returns none while the last value is incomplete. */
function whole(bytes: Buffer): readonly unknown[] {
  if (bytes.length === 0) return [];
  try {
    return (unpackMultiple(bytes) as unknown[] | undefined) ?? [];
  } catch (error) {
    if (error instanceof Error) return []; // the rest is on its way
    throw error;
  }
}
