/** Dynamic DNS updates (RFC 2136) over TCP, signed with TSIG (RFC 8945). */
import { createHmac, randomInt } from 'node:crypto';
import { connect } from 'node:net';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import { type DnsProvider, type ProviderOptions, RECORD_TTL_SECONDS } from './provider.ts';
import { type TsigKey, tsigKeyOf } from './tokens.ts';

const TYPE = { A: 1, CNAME: 5, SOA: 6, TXT: 16, TSIG: 250 } as const;
/**
 * The DNS record classes. In an update, IN adds a record, NONE deletes one record, and ANY deletes all records of a
 * type.
 */
const CLASS = { IN: 1, NONE: 254, ANY: 255 } as const;
const UPDATE_FLAGS = 5 << 11;
const FUDGE_SECONDS = 300;
const UPDATE_MS_MAX = 15 * SECOND;
const REFUSALS: Readonly<Record<number, string>> = {
  2: 'it failed (SERVFAIL)',
  5: 'the key may not update this zone (REFUSED)',
  9: "the key is wrong or may not update this zone, or the server's clock differs (NOTAUTH)",
};

const uint16s = (...values: readonly number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value >> 8, value & 255]));
const counted = (text: string): Buffer => Buffer.concat([Uint8Array.of(text.length), Buffer.from(text)]);
const nameBytes = (name: string): Buffer => Buffer.concat([...name.split('.').filter(Boolean), ''].map(counted));

function record(name: string, type: number, recordClass: number, data: Buffer = Buffer.alloc(0)): Buffer {
  const ttl = recordClass === CLASS.IN ? RECORD_TTL_SECONDS : 0;
  return Buffer.concat([nameBytes(name), uint16s(type, recordClass, 0, ttl, data.length), data]);
}

export function rfc2136({ zone, token, endpoint = '', now, signal }: ProviderOptions): DnsProvider {
  const key = tsigKeyOf(token);
  const update = async (...records: readonly Buffer[]): Promise<void> => {
    const code = await exchange(endpoint, signedUpdate(zone, records, key, now()), signal).catch((error: unknown) => {
      throw new Error(`the DNS server ${endpoint} cannot be reached: ${messageOf(error)}`);
    });
    if (code !== 0)
      throw new Error(`the DNS server ${endpoint} refused the update: ${REFUSALS[code] ?? `code ${String(code)}`}`);
  };
  return {
    addText: (name, value) => update(record(name, TYPE.TXT, CLASS.IN, counted(value))),
    removeText: (name, value) => update(record(name, TYPE.TXT, CLASS.NONE, counted(value))),
    setAddresses: (name, addresses) =>
      update(
        record(name, TYPE.CNAME, CLASS.ANY),
        record(name, TYPE.A, CLASS.ANY),
        ...addresses.map((address) => record(name, TYPE.A, CLASS.IN, Buffer.from(address.split('.').map(Number)))),
      ),
  };
}

function signedUpdate(zone: string, records: readonly Buffer[], key: TsigKey, now: number): Buffer {
  const id = randomInt(65_536);
  const header = (additionalCount: number): Buffer => uint16s(id, UPDATE_FLAGS, 1, 0, records.length, additionalCount);
  const body = Buffer.concat([nameBytes(zone), uint16s(TYPE.SOA, CLASS.IN), ...records]);
  const time = Buffer.alloc(6);
  time.writeUIntBE(Math.floor(now / SECOND), 0, 6);
  const parameters = Buffer.concat([nameBytes(`hmac-${key.hash}`), time, uint16s(FUDGE_SECONDS)]);
  const noError = uint16s(0, 0);
  const signed = Buffer.concat([header(0), body, nameBytes(key.name), uint16s(CLASS.ANY, 0, 0), parameters, noError]);
  const mac = createHmac(key.hash, key.secret).update(signed).digest();
  const signature = Buffer.concat([parameters, uint16s(mac.length), mac, uint16s(id), noError]);
  return Buffer.concat([header(1), body, record(key.name, TYPE.TSIG, CLASS.ANY, signature)]);
}

/**
 * Sends an update to the server, and returns the response code. The response's signature is not verified: a forged
 * success only makes the validation fail.
 */
async function exchange(server: string, message: Buffer, signal: AbortSignal): Promise<number> {
  const socket = connect({ host: server, port: 53, ...parseAddress(server, 53), signal });
  socket.setTimeout(UPDATE_MS_MAX, () => socket.destroy(new Error('it did not answer in time')));
  socket.write(Buffer.concat([uint16s(message.length), message]));
  let response = Buffer.alloc(0);
  for await (const bytes of socket) {
    response = Buffer.concat([response, bytes as Buffer]);
    // The length, the id and the flags.
    if (response.length >= 6) return response.readUInt8(5) & 15;
  }
  throw new Error('it closed the connection');
}
