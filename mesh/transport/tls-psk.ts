/** One-way connections with TLS 1.3 and a pre-shared key. They need no certificate and no clock. */
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import type { ConnectionOptions } from 'node:tls';
import type { Address, BulkAcceptor, BulkCredentials, BulkReadEvents } from './transport.ts';

const HANDSHAKE_RECORD = 0x16;
/** The AES cipher suite. A pre-shared key works only with the suites that use SHA-256. */
const AES = 'TLS_AES_128_GCM_SHA256';
const CHACHA = 'TLS_CHACHA20_POLY1305_SHA256';

export const isTlsHello = (chunk: Uint8Array): boolean => chunk[0] === HANDSHAKE_RECORD;

/**
 * Opens the receiving end of a bulk connection, and returns a function that closes it. The receiver dials, because Node
 * reads into the caller's buffers only on a TLS socket that it has connected itself.
 */
export function dialBulk(
  address: Address,
  from: string | undefined,
  { identity, key, aes }: BulkCredentials,
  events: BulkReadEvents,
): () => void {
  const options: ConnectionOptions = {
    ...address,
    minVersion: 'TLSv1.3',
    ciphers: aes ? AES : CHACHA,
    pskCallback: () => ({ identity, psk: key }),
    // No certificate is valid, so only the key can complete the handshake.
    ca: [],
    checkServerIdentity: () => undefined,
  };
  const socketOptions = { localAddress: from, onread: { buffer: events.space, callback: events.filled } };
  const socket = process.getBuiltinModule('node:tls').connect({ ...options, ...socketOptions });
  socket.on('error', () => socket.destroy());
  socket.on('close', events.closed);
  socket.resume();
  return () => void socket.destroy();
}

/**
 * Runs the TLS handshake on an accepted socket, to make it the sending end of a bulk connection. `hello` is the chunk
 * that was already read from the socket.
 */
export function acceptBulk(socket: Socket, hello: Uint8Array, acceptor: BulkAcceptor): void {
  let identity = '';
  const server = process.getBuiltinModule('node:tls').createServer({
    minVersion: 'TLSv1.3',
    ciphers: `${AES}:${CHACHA}`,
    pskCallback: (_socket, offered) => {
      identity = offered;
      return acceptor.keyOf(offered) ?? null;
    },
  });
  server.on('tlsClientError', () => socket.destroy());
  server.on('secureConnection', (secure) => {
    const destroy = (): void => void secure.destroy();
    secure.on('error', destroy);
    secure.on('data', destroy);
    // The socket's own queue would join waiting blocks into a new buffer.
    const queue = new Writable({ write: (bytes: Uint8Array, _encoding, done) => void secure.write(bytes, done) });
    queue.on('error', destroy);
    acceptor.opened(identity, {
      write: (bytes) => void queue.write(bytes),
      unsentBytes: () => queue.writableLength,
      isOpen: () => secure.writable,
      destroy,
    });
  });
  socket.pause();
  socket.removeAllListeners('data');
  socket.unshift(hello);
  server.emit('connection', socket);
}
