/** A program for a lab host: answers DNS on loopback by one-shot multicast queries (RFC 6762, section 5.1). */
import { createSocket } from 'node:dgram';

// On 127.0.0.1 it would also get the host's own queries, and delay them.
const server = createSocket('udp4').bind(53, '127.0.0.2', () => process.stdout.write('listening\n'));
server.on('message', (query, client) => {
  if (!query.includes('\u0005local\0')) return;
  const socket = createSocket('udp4').bind(0, process.argv[2], () => socket.send(query, 5353, '224.0.0.251'));
  socket.once('message', (answer) => server.send(answer, client.port, client.address));
  setTimeout(() => socket.close(), 5_000);
});
