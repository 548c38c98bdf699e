/** A multicast DNS responder for one network interface, which probes for each name before using it (RFC 6762). Pure. */
import { compareAddresses } from '#core/terminal/address.ts';
import { type Answer, AUTHORITATIVE_ANSWER, type Packet, type RecordType } from 'dns-packet';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';

export const MDNS_PORT = 5353;
export const TICK_MS = 250;
const PROBES = 3;
const ANNOUNCEMENTS = 2;
const REPEAT_MS = 1_000;
/**
 * How long a node keeps responding for a name after another node was chosen, because nodes learn of the change at
 * different times.
 */
const OVERLAP_MS = 3_000;
/** The prefix of a TXT record that holds the tag of a mesh from which the sender's mesh was restored. */
const REPLACES = 'replaces ';
/**
 * The TXT value that marks a name as a fallback: the sender yields the name to any device that claims it without this
 * mark.
 */
const FALLBACK = 'fallback';

export interface Sender {
  readonly address: string;
  readonly port: number;
}

interface Entry {
  /** Probes still to send, plus one for the wait after the last. The name may be used at 0. */
  steps: number;
  dueAt: number;
  /** The address of another device that uses the name, if there is a conflict. */
  holder: string | undefined;
  /**
   * The time until which the name stays unused even if it is free, because a mesh that was restored from this mesh
   * claimed it.
   */
  replacedUntil?: number | undefined;
  isChosen: boolean;
  answersUntil: number;
  announcements: number;
  sentAt: number;
}

export class Responder {
  readonly #address: string;
  readonly #tag: string;
  readonly #send: (packet: Packet, to?: Sender) => void;
  readonly #formerTags: (name: string) => readonly string[];
  readonly #isFallback: (name: string) => boolean;
  /** When each node of a mesh that this mesh replaced was last heard, by address. */
  readonly #formerNodes = new Map<string, number>();
  readonly #names = new Map<string, Entry>();

  /**
   * Every packet carries `tag` in a TXT record, so that the nodes of one mesh do not treat each other's records as a
   * conflict.
   */
  constructor(
    address: string,
    tag: string,
    send: (packet: Packet, to?: Sender) => void,
    formerTags: (name: string) => readonly string[] = () => [],
    isFallback: (name: string) => boolean = () => false,
  ) {
    this.#isFallback = isFallback;
    this.#formerTags = formerTags;
    this.#address = address;
    this.#tag = tag;
    this.#send = send;
  }

  /**
   * Sets all host names, each with whether this node is chosen to respond for it. Names for which it is not chosen are
   * probed too, so that it can take over at once.
   */
  set(names: ReadonlyMap<string, boolean>, now: number): void {
    for (const name of this.#names.keys()) if (!names.has(name)) this.#names.delete(name);
    for (const [name, isChosen] of names) {
      const entry = this.#names.get(name) ?? {
        steps: PROBES + 1,
        dueAt: now,
        holder: undefined,
        isChosen: false,
        answersUntil: 0,
        announcements: 0,
        sentAt: -Infinity,
      };
      if (isChosen !== entry.isChosen)
        Object.assign(entry, { isChosen, announcements: isChosen ? ANNOUNCEMENTS : 0, answersUntil: now + OVERLAP_MS });
      this.#names.set(name, entry);
    }
  }

  /**
   * Returns the address of another device that uses the name, null if the name is free, or undefined while that is
   * unknown.
   */
  holderOf(name: string): string | null | undefined {
    const entry = this.#names.get(name);
    return entry?.holder ?? (entry?.steps === 0 ? null : undefined);
  }

  /** Whether the wait after the name's first probe has ended without a response. */
  isUnanswered(name: string): boolean {
    const entry = this.#names.get(name);
    return entry !== undefined && entry.holder === undefined && entry.steps < PROBES;
  }

  /** Whether a probe has been sent whose responses are still awaited. An early `tick` would cut that wait short. */
  get awaitsResponses(): boolean {
    return this.#names.values().some(({ steps }) => steps > 0 && steps <= PROBES);
  }

  isReplaced(name: string): boolean {
    return this.#names.get(name)?.replacedUntil !== undefined;
  }

  formerNodes(now: number): string[] {
    for (const [address, at] of this.#formerNodes) if (now - at > 3 * LIMITS.retryMs) this.#formerNodes.delete(address);
    return [...this.#formerNodes.keys()];
  }

  tick(now: number): void {
    for (const [name, entry] of this.#names) {
      if (entry.steps > 0 && now >= entry.dueAt) {
        entry.steps -= 1;
        if (entry.steps > 0)
          this.#send({
            type: 'query',
            questions: [{ name, type: 'ANY' as RecordType }],
            authorities: this.#records(name, false),
          });
        else if (now < (entry.replacedUntil ?? 0))
          Object.assign(entry, { steps: PROBES + 1, dueAt: now + LIMITS.retryMs });
        else
          Object.assign(entry, {
            holder: undefined,
            replacedUntil: undefined,
            announcements: entry.isChosen ? ANNOUNCEMENTS : 0,
          });
      }
      if (entry.steps > 0 || entry.announcements === 0 || now - entry.sentAt < REPEAT_MS) continue;
      entry.announcements -= 1;
      this.#multicast(name, entry, now);
    }
  }

  receive(packet: Packet, from: Sender, now: number): void {
    const { answers = [], authorities = [], additionals = [], questions = [] } = packet;
    const tags = [...answers, ...authorities, ...additionals].flatMap((record) =>
      record.type === 'TXT' ? [{ name: record.name.toLowerCase(), tag: String(record.data) }] : [],
    );
    if (tags.some(({ tag }) => tag === this.#tag)) return;
    const isFormer = tags.some(({ name, tag }) => this.#names.has(name) && this.#formerTags(name).includes(tag));
    if (isFormer) this.#formerNodes.set(from.address, now);
    if (isFormer && packet.type === 'response') return this.#defend(answers);
    for (const { name, tag } of tags)
      if (!isFormer && tag === REPLACES + this.#tag) this.#giveUp(name, from.address, now);
    if (packet.type === 'response')
      return from.port === MDNS_PORT ? this.#onResponse([...answers, ...additionals], now) : undefined;
    for (const question of questions) {
      const name = question.name.toLowerCase();
      const entry = this.#names.get(name);
      if (entry === undefined) continue;
      const proposed = authorities.filter((record) => record.name.toLowerCase() === name);
      const isFallbackThere = tags.some((each) => each.name === name && each.tag === FALLBACK);
      if (proposed.length > 0 && this.#isFallback(name) && !isFallbackThere)
        Object.assign(entry, { steps: PROBES + 1, dueAt: now + LIMITS.retryMs, holder: from.address });
      else if (entry.steps > 0) {
        if (!isFormer && this.#losesTo(proposed))
          Object.assign(entry, { steps: PROBES + 1, dueAt: Math.max(entry.dueAt, now + REPEAT_MS) });
      } else if (!entry.isChosen && now >= entry.answersUntil) continue;
      else if (from.port !== MDNS_PORT) {
        const records = this.#records(name, false).filter(({ type }) => [type, 'ANY'].includes(question.type));
        this.#send(
          { type: 'response', id: packet.id, flags: AUTHORITATIVE_ANSWER, questions: [question], answers: records },
          from,
        );
      } else if (now - entry.sentAt >= (proposed.length > 0 ? TICK_MS : REPEAT_MS)) this.#multicast(name, entry, now);
      else if (entry.isChosen) entry.announcements ||= 1;
    }
  }

  /**
   * Schedules an announcement of the names that this node responds for, which makes the replaced mesh's node probe
   * again and lose.
   */
  #defend(records: readonly Answer[]): void {
    for (const { name } of records) {
      const entry = this.#names.get(name.toLowerCase());
      if (entry?.isChosen === true) entry.announcements ||= 1;
    }
  }

  #giveUp(name: string, holder: string, now: number): void {
    const entry = this.#names.get(name);
    if (entry === undefined) return;
    // This node keeps probing, so that the other mesh can report it.
    if (entry.replacedUntil === undefined) Object.assign(entry, { steps: PROBES + 1, dueAt: now + LIMITS.retryMs });
    Object.assign(entry, { holder, replacedUntil: now + LIMITS.replacedMs });
  }

  /**
   * Handles another device's response. A conflict during probing loses the name; a later conflict restarts the probing
   * (section 9).
   */
  #onResponse(records: readonly Answer[], now: number): void {
    for (const record of records) {
      const entry = this.#names.get(record.name.toLowerCase());
      if (entry === undefined || (record.type !== 'A' && record.type !== 'AAAA') || record.ttl === 0) continue;
      if (entry.steps === 0) Object.assign(entry, { steps: PROBES + 1, dueAt: now });
      else if (entry.steps <= PROBES)
        Object.assign(entry, { steps: PROBES + 1, dueAt: now + LIMITS.retryMs, holder: record.data });
      else if (entry.holder !== undefined && record.type === 'A') entry.holder = record.data;
    }
  }

  /**
   * True if this node loses against a simultaneous probe. The probe whose first record sorts later wins (section 8.2),
   * and type A sorts first.
   */
  #losesTo(proposed: readonly Answer[]): boolean {
    return (
      proposed.length > 0 &&
      proposed.every((record) => record.type !== 'A' || compareAddresses(record.data, this.#address) > 0)
    );
  }

  /**
   * Multicasts the name's records, with an NSEC record stating that there is no AAAA record, for which clients would
   * otherwise wait.
   */
  #multicast(name: string, entry: Entry, now: number): void {
    entry.sentAt = now;
    const absent: Answer = {
      name,
      type: 'NSEC',
      ttl: LIMITS.ttlSeconds,
      flush: true,
      data: { nextDomain: name, rrtypes: ['A', 'TXT'] },
    };
    this.#send({
      type: 'response',
      flags: AUTHORITATIVE_ANSWER,
      answers: this.#records(name, true),
      additionals: [absent],
    });
  }

  #records(name: string, flush: boolean): Answer[] {
    const common = { name, ttl: LIMITS.ttlSeconds, flush };
    return [
      { ...common, type: 'A', data: this.#address },
      { ...common, type: 'TXT', data: this.#tag },
      ...(this.#isFallback(name) ? [{ ...common, type: 'TXT', data: FALLBACK } as const] : []),
      ...this.#formerTags(name)
        .slice(-8)
        .map((tag): Answer => ({ ...common, type: 'TXT', data: REPLACES + tag })),
    ];
  }
}
