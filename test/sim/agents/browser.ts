/** A client on the LAN. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { decode, encode } from 'dns-packet';
import { Network } from './os/network.ts';

const RESOLVE_MS = 200;
const RESPONSE_MS = 2_000;

export async function resolveName(name: string): Promise<string | undefined> {
  const socket = createSocket('udp4');
  socket.send(encode({ type: 'query', questions: [{ name, type: 'A' }] }), 5353, '224.0.0.251');
  const [packet] = await once(socket, 'message', { signal: AbortSignal.timeout(RESOLVE_MS) }).catch(() => []);
  socket.close();
  return packet && decode(packet).answers[0]?.data;
}

/** Returns the response to `GET /`, or what happens instead. */
export async function request(address: string, port: number, host: string): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  let response = '';
  const onConnected = (connection): void => {
    close = connection.destroy;
    connection.listen({
      bytes: (bytes) => {
        response += Buffer.from(bytes).toString();
      },
      closed: () => resolve(response),
    });
    connection.write(Buffer.from(`GET / HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`));
  };
  let close = Network.current.dial(address, port, onConnected, resolve);
  setTimeout(resolve, RESPONSE_MS, 'no response');
  const text = await promise;
  close();
  return text;
}

/** Null if the app answers at `http://APP.local`, and otherwise what happens instead. */
export async function visit(app: string): Promise<string | null> {
  const address = await resolveName(`${app}.local`);
  if (address === undefined) return 'its name does not resolve';
  const text = await request(address, 80, `${app}.local`);
  return text.startsWith('HTTP/1.1 200') && text.endsWith(app) ? null : `${address}: ${text.split('\r')[0]}`;
}
