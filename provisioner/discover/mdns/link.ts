/**
 * A multicast DNS socket on one interface, which sends, receives and answers queries for the local advertisement. It uses bonjour-service's socket, which works
 * only with both `interface` and `bind` set and error listeners attached. Caching and browsing are elsewhere.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { Server } from 'bonjour-service/dist/lib/mdns-server.js';
import { assert } from '#core/errors/assert.ts';
import { type InterfaceAddress, isOnInterface } from '#provisioner/network/interfaces.ts';
import {
  ANNOUNCE_DELAYS_MS,
  KNOWN_ANSWERS_MAX,
  QUESTIONS_PER_PACKET_MAX,
  RESPONSES_PER_SECOND_MAX,
} from '#provisioner/discover/mdns/limits.ts';
import { PacketGuard } from '#provisioner/discover/mdns/packet-guard.ts';
import {
  type Advertisement,
  type MdnsQuestion,
  type MdnsRecord,
  questionsIn,
  recordsIn,
  recordsOf,
} from '#provisioner/discover/mdns/records.ts';
import { type MdnsResponse, Responder } from '#provisioner/discover/mdns/responder.ts';
import { messageOf } from '#core/node/command-line/report.ts';

const MDNS_PORT = 5_353;

/** The few members of the multicast socket that we use. */
interface MulticastSocket {
  on(event: string, listener: (packet: unknown, from: RemoteInfo) => void): unknown;
  removeAllListeners(event: string): unknown;
  query(
    query: { questions: readonly MdnsQuestion[]; answers: readonly MdnsRecord[] },
    sent: (error?: Error | null) => void,
  ): void;
  respond(
    response: { answers: readonly MdnsRecord[]; additionals?: readonly MdnsRecord[] },
    sent: (error?: Error | null) => void,
  ): void;
  respond(
    response: MdnsResponse & { id: number; questions: readonly MdnsQuestion[] },
    to: RemoteInfo,
    sent: (error?: Error | null) => void,
  ): void;
  destroy(done: () => void): void;
}

export interface LinkEvents {
  /** Called with the received records and the sender's address. */
  readonly onRecords: (records: readonly MdnsRecord[], from: string) => void;
  /**
   * Called with each received query, including this host's own. `answeredByAll` is true if every host will reply by
   * multicast.
   */
  readonly onQuestions?: (questions: readonly MdnsQuestion[], from: string, answeredByAll: boolean) => void;
  /** Called with the message of a socket error. Discovery continues where it can. */
  readonly onProblem: (problem: string) => void;
}

export class MdnsLink {
  readonly interface: string;
  readonly #addresses: readonly InterfaceAddress[];
  readonly #mdns: MulticastSocket;
  readonly #events: LinkEvents;
  readonly #timers = new Set<ReturnType<typeof setTimeout>>();
  readonly #responder = new Responder();
  #responseTimer: ReturnType<typeof setTimeout> | undefined;
  #responsesLeft = RESPONSES_PER_SECOND_MAX;
  #responsesResetAt = 0;

  /** @param addresses IPv4 addresses of the interface; the first one selects it */
  constructor(interfaceName: string, addresses: readonly InterfaceAddress[], events: LinkEvents) {
    this.interface = interfaceName;
    this.#addresses = addresses;
    this.#events = events;
    const udp = createSocket({ type: 'udp4', reuseAddr: true });
    const options = { port: MDNS_PORT, interface: addresses[0]?.address, bind: '0.0.0.0', socket: udp };
    const server = new Server(options, (error: Error) => {
      events.onProblem(error.message);
    });
    const socket: unknown = server.mdns;
    assert(isMulticastSocket(socket), 'the multicast library hands out its socket');
    this.#mdns = socket;
    guard(udp);
    this.#mdns.removeAllListeners('query'); // answered below, within limits
    for (const complaint of ['error', 'warning']) {
      this.#mdns.on(complaint, (error) => {
        events.onProblem(messageOf(error));
      });
    }
    this.#mdns.on('response', (packet, from) => {
      events.onRecords(recordsIn(packet), from.address);
    });
    this.#mdns.on('query', (packet, from) => {
      const questions = questionsIn(packet);
      const known = recordsIn(packet);
      events.onQuestions?.(questions, from.address, from.port === MDNS_PORT && known.length === 0);
      if (from.port !== MDNS_PORT) return this.#replyByUnicast((packet as { id: number }).id, questions, from);
      this.#responder.query(questions, known, performance.now(), Math.random());
      this.#respondWhenDue();
    });
  }

  /** Sends a query that lists `known` as known answers. The replies arrive through `onRecords`. */
  query(questions: readonly MdnsQuestion[], known: readonly Extract<MdnsRecord, { type: 'PTR' }>[] = []): void {
    const sendable = questions.filter(({ name }) => isSendable(name));
    if (sendable.length > 0)
      this.#mdns.query(
        { questions: sendable, answers: known.filter(({ data }) => isSendable(data)).slice(0, KNOWN_ANSWERS_MAX) },
        this.#sent,
      );
  }

  /**
   * Replaces the published advertisement, and announces it now and twice more. If the instance name has changed,
   * withdraws the old records.
   */
  advertise(advertisement: Advertisement): void {
    const before = this.#responder.records;
    const own = recordsOf(
      advertisement,
      this.#addresses.map(({ address }) => address),
    ).map(encodable);
    const renamed = before.some((record) => record.type === 'SRV' && !own.some((other) => other.name === record.name));
    if (renamed) this.#mdns.respond({ answers: farewellOf(before) }, this.#sent);
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
    const announce = (): void => {
      this.#responder.announce(own, performance.now());
      this.#respondWhenDue();
    };
    announce();
    for (const delay of ANNOUNCE_DELAYS_MS) this.#timers.add(setTimeout(announce, delay).unref());
  }

  /** Withdraws the published records (TTL 0), then closes the socket. Resolves when it is closed. */
  async close(): Promise<void> {
    for (const timer of this.#timers) clearTimeout(timer);
    const farewell = farewellOf(this.#responder.records);
    this.#responder.announce([], performance.now());
    clearTimeout(this.#responseTimer);
    if (farewell.length > 0)
      await new Promise<void>((resolve) =>
        this.#mdns.respond({ answers: farewell }, () => {
          resolve();
        }),
      );
    await new Promise<void>((resolve) => this.#mdns.destroy(resolve));
  }

  readonly #sent = (error?: Error | null): void => {
    if (error instanceof Error) this.#events.onProblem(error.message);
  };

  #respondWhenDue(): void {
    clearTimeout(this.#responseTimer);
    const now = performance.now();
    const { dueAt } = this.#responder;
    if (dueAt <= now) this.#mdns.respond(this.#responder.take(now), this.#sent);
    else if (dueAt < Infinity) this.#responseTimer = setTimeout(() => this.#respondWhenDue(), dueAt - now).unref();
  }

  /**
   * Replies to an ordinary DNS client, but only within the subnet, so that the reply cannot be reflected elsewhere (RFC
   * 6762 §5.5).
   */
  #replyByUnicast(id: number, asked: readonly MdnsQuestion[], to: RemoteInfo): void {
    if (to.port === 0 || !isOnInterface(to.address, this.#addresses)) return;
    const questions = asked.filter(({ name }) => isSendable(name)).slice(0, QUESTIONS_PER_PACKET_MAX);
    const reply = this.#responder.legacyReply(questions);
    const now = performance.now();
    if (now >= this.#responsesResetAt) {
      this.#responsesLeft = RESPONSES_PER_SECOND_MAX;
      this.#responsesResetAt = now + 1_000;
    }
    if (reply.answers.length === 0 || this.#responsesLeft <= 0) return;
    this.#responsesLeft -= 1;
    this.#mdns.respond({ id, questions, ...reply }, to, this.#sent);
  }
}

// Returns the goodbye records (TTL 0). The service type is shared with other hosts, so its record is not withdrawn.
function farewellOf(records: readonly MdnsRecord[]): readonly MdnsRecord[] {
  return records.filter((record) => !record.name.startsWith('_services.')).map((record) => ({ ...record, ttl: 0 }));
}

// Converts TXT data to Buffers, because the library's encoder throws asynchronously on anything else.
function encodable(record: MdnsRecord): MdnsRecord {
  return record.type === 'TXT' ? { ...record, data: record.data.map((part) => Buffer.from(part)) } : record;
}

// Names from the network are queried only if the encoder can handle them.
function isSendable(name: string): boolean {
  return /^[\x20-\x7e]{1,200}$/.test(name) && name.split('.').every((label) => label.length >= 1 && label.length <= 63);
}

/** Puts the packet guard in front of the library's decoder. */
function guard(udp: Socket): void {
  const packets = new PacketGuard();
  const decoders = udp.listeners('message');
  assert(decoders.length > 0, 'the multicast library listens to the socket it was given');
  udp.removeAllListeners('message');
  udp.on('message', (bytes: Buffer, from: RemoteInfo) => {
    if (packets.admits(bytes, performance.now()))
      for (const decode of decoders) Reflect.apply(decode, udp, [bytes, from]);
  });
}

function isMulticastSocket(value: unknown): value is MulticastSocket {
  return (
    typeof value === 'object' &&
    value !== null &&
    'query' in value &&
    'respond' in value &&
    'destroy' in value &&
    'removeAllListeners' in value
  );
}
