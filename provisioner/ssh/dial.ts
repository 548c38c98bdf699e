/** The TCP connection of the built-in client. */
import type { Socket } from 'node:net';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { connectOutgoing } from '#core/node/outgoing.ts';
import { connectTimeoutMs } from './limits.ts';
import type { Route } from './route.ts';
import type { SshOptions } from './transport.ts';

/** Opens the TCP connection, or throws an error that explains why the host is unreachable. */
export async function dial(route: Route, options: SshOptions): Promise<Socket> {
  const timeoutMs = options.connectTimeoutMs ?? connectTimeoutMs;
  const where =
    route.address === route.name
      ? `${route.name} port ${route.port}`
      : `${route.name} (${route.address} port ${route.port})`;
  const ended = new AbortController();
  // This listener is removed once connected, because the rollback after an interrupt needs the connection.
  const onAbort = (): void =>
    ended.abort(new Fault(ERROR_CODE.provisionInterrupted, `the connection to ${route.name} was interrupted`));
  const onTimeout = (): void =>
    ended.abort(
      new Fault(
        ERROR_CODE.hostUnreachable,
        `${where} did not answer within ${timeoutMs / 1000} s: it is off, or a firewall drops the port`,
      ),
    );
  const timer = setTimeout(onTimeout, timeoutMs);
  options.signal?.addEventListener('abort', onAbort, { once: true });
  try {
    return (await connectOutgoing(route.address, route.port, ended.signal)).setNoDelay();
  } catch (cause) {
    ended.signal.throwIfAborted();
    throw new Fault(ERROR_CODE.hostUnreachable, `${where} ${dialProblem(cause as Error)}`, { cause });
  } finally {
    clearTimeout(timer);
    options.signal?.removeEventListener('abort', onAbort);
  }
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
