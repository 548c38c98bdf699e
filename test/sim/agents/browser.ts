/** A client on the LAN that knows only an app's name. */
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

/** Null if the app answers at `http://APP.local`, and otherwise what happens instead. */
export async function visit(app: string): Promise<string | null> {
  const address = await resolveName(`${app}.local`);
  if (address === undefined) return 'its name does not resolve';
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
    connection.write(Buffer.from(`GET / HTTP/1.1\r\nHost: ${app}.local\r\nConnection: close\r\n\r\n`));
  };
  let close = Network.current.dial(address, 80, onConnected, resolve);
  setTimeout(resolve, RESPONSE_MS, 'no response');
  const text = await promise;
  close();
  return text.startsWith('HTTP/1.1 200') && text.endsWith(app) ? null : `${address}: ${text.split('\r')[0]}`;
}
