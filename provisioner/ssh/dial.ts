/** The TCP connection of the built-in client. */
import { connect as connectTcp, type Socket } from 'node:net';
import { Fault } from '#core/errors/fault.ts';
import { connectTimeoutMs } from './limits.ts';
import type { Route } from './route.ts';
import type { SshOptions } from './transport.ts';

/** Connect, or say why the host is unreachable. */
export function dial(route: Route, options: SshOptions): Promise<Socket> {
  const timeoutMs = options.connectTimeoutMs ?? connectTimeoutMs;
  return new Promise((resolve, reject) => {
    const socket = connectTcp({ host: route.address, port: route.port, noDelay: true });
    const settle = (): void => {
      clearTimeout(timer);
      options.signal?.removeEventListener('abort', onAbort);
    };
    const refuse = (why: string, cause?: unknown): void => {
      settle();
      socket.destroy();
      const where = route.address === route.name ? `${route.name} port ${route.port}` : `${route.name} (${route.address} port ${route.port})`;
      reject(new Fault('RN-PROV-001', `${where} ${why}`, { cause }));
    };
    // Removed once connected, because the rollback after an interrupt needs the connection.
    const onAbort = (): void => {
      settle();
      socket.destroy();
      reject(new Fault('RN-PROV-031', `the connection to ${route.name} was interrupted`));
    };
    const timer = setTimeout(() => refuse(`did not answer within ${timeoutMs / 1000} s: it is off, or a firewall drops the port`), timeoutMs);
    options.signal?.addEventListener('abort', onAbort, { once: true });
    socket.once('error', (error) => refuse(dialProblem(error), error));
    socket.once('connect', () => {
      settle();
      socket.removeAllListeners('error');
      resolve(socket);
    });
  });
}

function dialProblem(error: Error): string {
  const code = 'code' in error ? String(error.code) : '';
  switch (code) {
    case 'ECONNREFUSED':
      return 'refuses connections: no SSH server listens there, or a firewall rejects the port';
    case 'EHOSTUNREACH':
      return 'is unreachable: nothing at this address answers on the LAN, or a firewall rejects the port';
    case 'ENETUNREACH':
      return 'is in a network this machine has no route to';
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return 'cannot be resolved (no DNS, mDNS or ~/.ssh/config entry)';
    default:
      return `cannot be reached: ${error.message}`;
  }
}
