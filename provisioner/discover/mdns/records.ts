/** Validates decoded DNS records and drops malformed ones. Also builds the local records, and selects those that answer a question. */
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { HOST_TTL_S, RECORDS_PER_PACKET_MAX, SERVICE_TTL_S } from '#provisioner/discover/mdns/limits.ts';

/** A DNS record whose data has been validated for its type. */
export type MdnsRecord =
  | { readonly type: 'PTR'; readonly name: string; readonly ttl: number; readonly data: string }
  | {
      readonly type: 'A' | 'AAAA';
      readonly flush?: boolean;
      readonly name: string;
      readonly ttl: number;
      readonly data: string;
    }
  | {
      readonly type: 'SRV';
      readonly name: string;
      readonly ttl: number;
      readonly data: { readonly target: string; readonly port: number };
    }
  | { readonly type: 'TXT'; readonly name: string; readonly ttl: number; readonly data: readonly Uint8Array[] };

export interface MdnsQuestion {
  readonly name: string;
  readonly type: string;
}

/** The service that this host publishes by multicast DNS. */
export interface Advertisement {
  /** The instance name, without dots, such as `robonet-abcdefghijkl`. */
  readonly instance: string;
  /** The service type, such as `_robonet._tcp`. */
  readonly type: string;
  /** The host name, such as `robonet-abcdefghijkl.local`. */
  readonly host: string;
  readonly port: number;
  readonly txt: ReadonlyMap<string, string>;
}

const META = '_services._dns-sd._udp.local';

/** Returns the well-formed records in a decoded packet's answer and additional sections, up to the limit per packet. */
export function recordsIn(packet: unknown): readonly MdnsRecord[] {
  if (!isObject(packet)) return [];
  const sections = [packet['answers'], packet['additionals']].flatMap((section): unknown[] =>
    Array.isArray(section) ? section : [],
  );
  return sections.slice(0, RECORDS_PER_PACKET_MAX).flatMap((record) => readRecord(record) ?? []);
}

/** The questions of a decoded packet. */
export function questionsIn(packet: unknown): readonly MdnsQuestion[] {
  if (!isObject(packet) || !Array.isArray(packet['questions'])) return [];
  return packet['questions'].flatMap((question: unknown) =>
    isObject(question) && typeof question['name'] === 'string' && typeof question['type'] === 'string'
      ? [{ name: question['name'], type: question['type'] }]
      : [],
  );
}

function readRecord(record: unknown): MdnsRecord | undefined {
  if (!isObject(record)) return undefined;
  const { name, ttl, type, data } = {
    name: record['name'],
    ttl: record['ttl'],
    type: record['type'],
    data: record['data'],
  };
  if (typeof name !== 'string' || typeof ttl !== 'number' || name.length > 255) return undefined;
  if ((type === 'PTR' || type === 'A' || type === 'AAAA') && typeof data === 'string' && data.length <= 255)
    return { type, name, ttl, data, ...(record['flush'] === true ? { flush: true } : {}) };
  if (type === 'SRV' && isObject(data)) {
    const { target, port } = { target: data['target'], port: data['port'] };
    return typeof target === 'string' && target.length <= 255 && typeof port === 'number' && port > 0 && port < 65_536
      ? { type, name, ttl, data: { target, port } }
      : undefined;
  }
  if (type === 'TXT') {
    const parts: unknown[] = Array.isArray(data) ? data : [data];
    return { type, name, ttl, data: parts.filter((part) => part instanceof Uint8Array) };
  }
  return undefined;
}

/**
 * Parses the `key=value` strings of a TXT record, with keys in lower case. If a key repeats, the first value counts
 * (RFC 6763 §6.4).
 */
export function readTxt(parts: readonly Uint8Array[]): ReadonlyMap<string, string> {
  const pairs = new Map<string, string>();
  for (const part of parts) {
    const [, key, value] = /^([^=]{1,32})=(.*)$/s.exec(textOf(part) ?? '') ?? [];
    if (key !== undefined && value !== undefined && !pairs.has(key.toLowerCase())) pairs.set(key.toLowerCase(), value);
  }
  return pairs;
}

/** Every record of an advertisement, with the addresses of the one interface it is published on. */
export function recordsOf(advertisement: Advertisement, addresses: readonly string[]): readonly MdnsRecord[] {
  const { instance, type, host, port, txt } = advertisement;
  const service = `${type}.local`;
  const name = `${instance}.${service}`;
  return [
    { type: 'PTR', name: service, ttl: SERVICE_TTL_S, data: name },
    { type: 'SRV', name, ttl: HOST_TTL_S, data: { target: host, port } },
    { type: 'TXT', name, ttl: SERVICE_TTL_S, data: [...txt].map(([key, value]) => utf8(`${key}=${value}`)) },
    ...addresses.map((data): MdnsRecord => ({ type: 'A', name: host, ttl: HOST_TTL_S, data })),
    { type: 'PTR', name: META, ttl: SERVICE_TTL_S, data: service },
  ];
}

/**
 * Selects from `own` the records that answer a question and, as additionals, the records that a browser will query
 * next.
 */
export function answersTo(
  question: MdnsQuestion,
  own: readonly MdnsRecord[],
): { readonly answers: readonly MdnsRecord[]; readonly additionals: readonly MdnsRecord[] } {
  const asked = question.name.toLowerCase();
  const answers = own.filter(
    (record) => record.name.toLowerCase() === asked && (question.type === 'ANY' || question.type === record.type),
  );
  const additionals = answers.some((record) => record.type === 'PTR' && record.name !== META)
    ? own.filter((record) => !answers.includes(record) && record.name !== META)
    : [];
  return { answers, additionals };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
