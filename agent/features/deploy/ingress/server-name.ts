/** Reads the server name of a TLS connection without terminating TLS (RFC 8446, 4.1.2; RFC 6066, 3). */
import type { Socket } from 'node:net';

const RECORD_HEADER_BYTES = 5;
/**
 * The offset of the session ID in a ClientHello: after the record and handshake headers, the version and the random
 * bytes.
 */
const SESSION_ID_AT = 43;
const HELLO_MS_MAX = 30_000;

/** Returns the server name (SNI) in a connection's first TLS record, or an empty string if it has none. */
export function serverNameOf(record: Buffer): string {
  const uint16 = (at: number): number => (record[at] ?? 0) * 256 + (record[at + 1] ?? 0);
  const ciphersAt = SESSION_ID_AT + 1 + (record[SESSION_ID_AT] ?? 0);
  const compressionAt = ciphersAt + 2 + uint16(ciphersAt);
  const extensionsAt = compressionAt + 1 + (record[compressionAt] ?? 0) + 2;
  for (let at = extensionsAt; at < record.length; at += 4 + uint16(at + 2))
    if (uint16(at) === 0) return record.toString('latin1', at + 9, at + 9 + uint16(at + 7)).toLowerCase();
  return '';
}

/** Reads the first TLS record and calls `onName` with its server name. The bytes are put back into the socket. */
export function peekServerName(socket: Socket, onName: (name: string) => void): void {
  let bytes = Buffer.alloc(0);
  const close = (): void => void socket.destroy();
  const onData = (more: Buffer): void => {
    bytes = Buffer.concat([bytes, more]);
    if (bytes.length < RECORD_HEADER_BYTES || bytes.length < RECORD_HEADER_BYTES + bytes.readUInt16BE(3)) return;
    socket.pause().setTimeout(0, close).off('data', onData).off('end', close).unshift(bytes);
    onName(serverNameOf(bytes));
  };
  socket.setTimeout(HELLO_MS_MAX, close).on('data', onData).on('end', close);
}
