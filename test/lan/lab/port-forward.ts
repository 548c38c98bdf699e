/** Forwards a port into a host's loopback interface. A UNIX socket carries the traffic between the network namespaces. */
import { once } from 'node:events';
import { connect, createServer, type ListenOptions, type NetConnectOpts, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import type { RunningCommand } from './command.ts';
import type { Host } from './host/host.ts';

export async function relay(from: ListenOptions, to: NetConnectOpts): Promise<Server> {
  const server = createServer((incoming) => pipeline(incoming, connect(to), incoming, () => incoming.destroy()));
  await once(server.listen(from), 'listening');
  return server;
}

/** Connections to the socket at `path` reach `port` on the host. */
export async function exposePort(host: Host, port: number, path: string): Promise<RunningCommand> {
  const running = host.startOnNetwork([process.execPath, import.meta.filename, path, String(port)], {
    timeoutMs: 2 ** 31 - 1,
  });
  const failed = running.ended.then(({ stderr }) => new Error(`the relay ended: ${stderr}`));
  const first = await Promise.race([once(running.child.stdout ?? running.child, 'data'), failed]);
  if (first instanceof Error) throw first;
  return running;
}

if (process.argv[1] === import.meta.filename) {
  await relay({ path: process.argv[2] }, { host: '127.0.0.1', port: Number(process.argv[3]) });
  process.stdout.write('listening\n');
}
