/** An authoritative DNS server for the published names. It forwards nothing. */
import type { Socket as UdpSocket } from 'node:dgram';
import type { Socket } from 'node:net';
import { AUTHORITATIVE_ANSWER, decode, encode, type Packet, RECURSION_DESIRED } from 'dns-packet';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import { clientOf } from './port-proxy.ts';
import { DNS_SUFFIX } from './public/publication.ts';

const SERVER_FAILURE = 2;
const NO_SUCH_NAME = 3;
const REFUSED = 5;
const IDLE_MS = 10_000;

export interface Zone {
  admits(client: string): boolean;
  /** The IPv4 address of a host name; null if no node serves it, and undefined if it is not published. */
  resolve(host: string): string | null | undefined;
}

export function decodePacket(bytes: Buffer): Packet | undefined {
  try {
    return decode(bytes);
  } catch {
    // Anybody on the network can send malformed packets.
    return undefined;
  }
}

export function answerQuery(bytes: Buffer, resolve: Zone['resolve']): Buffer | undefined {
  const query = decodePacket(bytes);
  const [question] = query?.questions ?? [];
  if (query?.type !== 'query' || question === undefined) return undefined;
  const host = question.name.toLowerCase();
  const address = resolve(host);
  const unknown = host.endsWith(DNS_SUFFIX) || host.endsWith('.local') ? AUTHORITATIVE_ANSWER | NO_SUCH_NAME : REFUSED;
  const outcome = address === undefined ? unknown : address === null ? SERVER_FAILURE : AUTHORITATIVE_ANSWER;
  const answers =
    address != null && question.type === 'A'
      ? [{ name: question.name, type: 'A', ttl: LIMITS.ttlSeconds, data: address } as const]
      : [];
  return encode({
    id: query.id,
    type: 'response',
    flags: outcome | ((query.flags ?? 0) & RECURSION_DESIRED),
    questions: [question],
    answers,
  });
}

export function serveDnsUdp(socket: UdpSocket, zone: Zone): void {
  socket.on('message', (bytes, { address, port }) => {
    const answer = port !== 0 && zone.admits(address) ? answerQuery(bytes, (host) => zone.resolve(host)) : undefined;
    if (answer !== undefined) socket.send(answer, port, address);
  });
}

export function serveDnsTcp(socket: Socket, zone: Zone): void {
  if (!zone.admits(clientOf(socket))) return void socket.destroy();
  let unread = Buffer.alloc(0);
  socket.setTimeout(IDLE_MS, () => socket.destroy()).on('end', () => socket.end());
  socket.on('data', (bytes: Buffer) => {
    unread = Buffer.concat([unread, bytes]);
    while (unread.length >= 2 && unread.length >= 2 + unread.readUInt16BE()) {
      const end = 2 + unread.readUInt16BE();
      const answer = answerQuery(unread.subarray(2, end), (host) => zone.resolve(host));
      if (answer === undefined || socket.writableNeedDrain) return void socket.destroy();
      socket.write(Buffer.concat([Uint8Array.of(answer.length >> 8, answer.length & 255), answer]));
      unread = unread.subarray(end);
    }
  });
}
