/** Decides what to multicast and when (RFC 6762). Pure; bonjour-service's own responder implements none of these rules. */
import { LEGACY_TTL_S, MULTICAST_INTERVAL_MS, QUESTIONS_PER_PACKET_MAX } from './limits.ts';
import { answersTo, type MdnsQuestion, type MdnsRecord } from './records.ts';

export interface MdnsResponse {
  readonly answers: readonly (MdnsRecord & { readonly flush?: boolean })[];
  readonly additionals: MdnsResponse['answers'];
}

export class Responder {
  #own: readonly MdnsRecord[] = [];
  readonly #answers = new Set<MdnsRecord>();
  readonly #additionals = new Set<MdnsRecord>();
  #wantedAt = Infinity;
  #sentAt = -Infinity;

  get records(): readonly MdnsRecord[] {
    return this.#own;
  }

  /** When to call `take`; Infinity when nothing is pending. Answers within a second of the last are delayed and merged. */
  get dueAt(): number {
    return Math.max(this.#wantedAt, this.#sentAt + MULTICAST_INTERVAL_MS);
  }

  /** Replaces the published records, and queues all of them to be sent. */
  announce(records: readonly MdnsRecord[], now: number): void {
    this.#clear();
    this.#own = records;
    for (const record of records) this.#answers.add(record);
    if (records.length > 0) this.#wantedAt = now;
  }

  /** Queue the answers that the querier does not list as known. `random` is in [0, 1). */
  query(questions: readonly MdnsQuestion[], known: readonly MdnsRecord[], now: number, random: number): void {
    for (const { answers, additionals } of this.#match(questions)) {
      // Suppress all answers or none, because the cache-flush bit would evict the records left out.
      if (
        answers.every((record) =>
          known.some((other) => other.ttl >= record.ttl / 2 && identityOf(other) === identityOf(record)),
        )
      )
        continue;
      for (const record of answers) this.#answers.add(record);
      for (const record of additionals) this.#additionals.add(record);
      // Many hosts answer for a shared record, so each waits 20 to 120 ms.
      this.#wantedAt = Math.min(this.#wantedAt, answers.some(isShared) ? now + 20 + 100 * random : now);
    }
  }

  /** Returns and clears the pending response, with the cache-flush bit set on unique records. */
  take(now: number): MdnsResponse {
    const response = responseOf(this.#answers, this.#additionals, (record) => ({
      ...record,
      flush: !isShared(record),
    }));
    this.#clear();
    this.#sentAt = now;
    return response;
  }

  /** The unicast reply to an ordinary DNS client: short TTLs and no cache-flush bit. */
  legacyReply(questions: readonly MdnsQuestion[]): MdnsResponse {
    const matches = this.#match(questions);
    const section = (name: keyof MdnsResponse): ReadonlySet<MdnsRecord> =>
      new Set(matches.flatMap((match) => match[name]));
    return responseOf(section('answers'), section('additionals'), (record) => ({ ...record, ttl: LEGACY_TTL_S }));
  }

  #match(questions: readonly MdnsQuestion[]): readonly MdnsResponse[] {
    return questions.slice(0, QUESTIONS_PER_PACKET_MAX).map((question) => answersTo(question, this.#own));
  }

  #clear(): void {
    this.#answers.clear();
    this.#additionals.clear();
    this.#wantedAt = Infinity;
  }
}

function responseOf(
  answers: ReadonlySet<MdnsRecord>,
  additionals: ReadonlySet<MdnsRecord>,
  adjust: (record: MdnsRecord) => MdnsRecord,
): MdnsResponse {
  return {
    answers: [...answers].map(adjust),
    additionals: [...additionals].filter((record) => !answers.has(record)).map(adjust),
  };
}

function isShared(record: MdnsRecord): boolean {
  return record.type === 'PTR';
}

function identityOf(record: MdnsRecord): string {
  const data = record.type === 'TXT' ? record.data.map((part) => part.join()).join(' ') : JSON.stringify(record.data);
  return `${record.type} ${record.name} ${data}`.toLowerCase();
}
