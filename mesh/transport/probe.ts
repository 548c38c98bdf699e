/** Finds out whether a port accepts connections, and if not, how it fails. */
import { createTcpTransport } from './tcp.ts';
import type { Address, Connection, Transport } from './transport.ts';

export type ProbeResult =
  | { readonly kind: 'open'; readonly tookMs: number; readonly greeting: string }
  | { readonly kind: 'refused' }
  | { readonly kind: 'silent'; readonly waitedMs: number }
  | { readonly kind: 'unreachable'; readonly code: string };

export interface ProbeOptions {
  readonly connectMs: number;
  /** How long to wait for the server's first bytes. Without it, the connection is closed at once. */
  readonly greetingMs?: number;
  /** Sends a reply to the greeting, which may be empty, and waits for the server to close. */
  readonly farewell?: { readonly reply: (greeting: string) => string; readonly waitMs: number };
  /** The transport to dial with. Default: TCP. */
  readonly transport?: Transport;
}

export function probePort(address: Address, options: ProbeOptions): Promise<ProbeResult> {
  const { connectMs, transport = createTcpTransport() } = options;
  return new Promise((resolve) => {
    const began = performance.now();
    const dialling = transport.dial(address, {
      connected: (connection) => {
        clearTimeout(timer);
        const tookMs = Math.round((performance.now() - began) * 10) / 10;
        readGreeting(connection, options, (greeting) => resolve({ kind: 'open', tookMs, greeting }));
      },
      failed: (code) => {
        clearTimeout(timer);
        resolve(code === 'ECONNREFUSED' ? { kind: 'refused' } : { kind: 'unreachable', code });
      },
    });
    const timer = setTimeout(() => {
      dialling.cancel();
      resolve({ kind: 'silent', waitedMs: connectMs });
    }, connectMs);
  });
}

/** Returns a short description of why a probe failed, or null if the port is open. */
export function describeFailure(result: ProbeResult): string | null {
  if (result.kind === 'open') return null;
  return result.kind === 'unreachable' ? result.code : result.kind === 'refused' ? 'connection refused' : 'timeout';
}

/**
 * Reads the server's first bytes and closes the connection. Calls `done` with those bytes once the connection is
 * closed.
 */
function readGreeting(
  connection: Connection,
  { greetingMs = 0, farewell }: ProbeOptions,
  done: (greeting: string) => void,
): void {
  let greeting: string | undefined;
  let timer: NodeJS.Timeout | undefined;
  const leave = (text: string): void => {
    if (greeting !== undefined) return;
    greeting = text;
    clearTimeout(timer);
    if (farewell === undefined) return connection.destroy();
    timer = setTimeout(() => connection.destroy(), farewell.waitMs);
    connection.write(Buffer.from(farewell.reply(text), 'latin1'));
    connection.end();
  };
  connection.listen({
    bytes: (chunk) => leave(Buffer.from(chunk).toString('latin1')),
    drained: () => undefined,
    closed: () => {
      clearTimeout(timer);
      done(greeting ?? '');
    },
  });
  if (greetingMs === 0) leave('');
  else if (greeting === undefined) timer = setTimeout(leave, greetingMs, '');
}
