/** One HTTP or HTTPS listener with its guards. Inside the agent, use `HttpEndpoint`, which also survives restarts. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { getRequestListener, type HttpBindings } from '@hono/node-server';
import type { Hono } from 'hono';
import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatHostPort, isHostName } from '#core/terminal/address.ts';
import { checkHostAndOrigin, type Refusal } from './guards.ts';
import { HTTP_LIMITS } from './limits.ts';
import { LOOPBACK } from './loopback.ts';
import type { ListenerInfo, ListenSettings } from './settings.ts';

/**
 * The hono environment, for `new Hono<HttpEnv>()`. `c.env.incoming` and `c.env.outgoing` are Node's objects, and
 * `c.req.raw.signal` aborts on disconnect.
 */
export interface HttpEnv {
  readonly Bindings: HttpBindings;
}

export type RawHandler = (request: IncomingMessage, response: ServerResponse) => Promise<void> | void;

export interface HttpApplication {
  /** A raw handler bypasses hono, gets its body as a stream of any size, and enforces its own limits. */
  readonly handler: Hono<HttpEnv> | RawHandler;
  /**
   * Checks a request's credentials; a false result sends status 401. `'handler'` leaves authentication to the handler.
   */
  readonly authenticate: ((request: IncomingMessage) => Promise<boolean> | boolean) | 'handler';
  /** Lets requests from other sites' pages reach the handler, which must implement CORS and need no cookie or other ambient credential. */
  readonly allowsOtherOrigins?: boolean;
  /** The largest request body for a hono handler. Defaults to 1 MiB. */
  readonly bodyBytesMax?: number;
  /** Formats the body of this layer's error responses in the protocol's own format. Defaults to plain text. */
  readonly formatError?: (refusal: Refusal) => { readonly type: string; readonly body: string };
}

export interface HttpOptions extends HttpApplication {
  readonly listen: ListenSettings;
  /** Calls `use` with the file that keeps a self-signed certificate, as the user who should own it. */
  readonly withCertificateFile: (use: (file: string) => string) => string;
  readonly onError: (message: string) => void;
}

export interface HttpListener {
  readonly info: ListenerInfo;
  readonly port: number;
  /** Stops listening, and closes all open connections. */
  close(): Promise<void>;
}

const WILDCARDS = ['0.0.0.0', '::'];

export async function serveHttp(options: HttpOptions): Promise<HttpListener> {
  const { listen } = options;
  const { server, certificate } = await createServerFor(options);
  const serve = guarded(options);
  server.on('request', (request: IncomingMessage, response: ServerResponse) => serve(request, response, false));
  server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => serve(request, response, true));
  server.maxConnections = HTTP_LIMITS.connectionsMax;
  server.timeout = HTTP_LIMITS.idleMsMax;
  // `closeAllConnections` misses connections that are still in the TLS handshake.
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  await once(server.listen(listen.port, listen.host), 'listening').catch((error: unknown) => {
    throw listenFault(error, listen);
  });
  server.on('error', (error) => options.onError(error.message));
  const { port } = server.address() as AddressInfo;
  const hosts = WILDCARDS.includes(listen.host) ? [...externalAddresses(), LOOPBACK] : [listen.host];
  return {
    port,
    info: {
      urls: hosts.map((host) => `${certificate === undefined ? 'http' : 'https'}://${formatHostPort(host, port)}`),
      fingerprint: certificate?.fingerprint256 ?? null,
      certificate: certificate?.toString() ?? null,
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
}

async function createServerFor({
  listen,
  withCertificateFile,
}: HttpOptions): Promise<{ readonly server: Server; readonly certificate?: X509Certificate }> {
  // Uploads may take any time; stalled ones hit the idle timeout. Keep-alive outlasts the clients' pools.
  const timeouts = { requestTimeout: 0, headersTimeout: HTTP_LIMITS.headersMsMax, keepAliveTimeout: 95_000 };
  if (listen.tls === 'off') return { server: createServer(timeouts) };
  const pair = listen.tls === 'self-signed' ? await selfSigned(listen, withCertificateFile) : listen.tls;
  const https = await import('node:https');
  try {
    return {
      certificate: new X509Certificate(pair.cert),
      server: https.createServer({ ...timeouts, ...pair, handshakeTimeout: HTTP_LIMITS.headersMsMax }),
    };
  } catch (error) {
    throw new Fault(ERROR_CODE.certificateUnusable, `the certificate and key cannot be used: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

async function selfSigned(
  listen: ListenSettings,
  withFile: HttpOptions['withCertificateFile'],
): Promise<{ readonly cert: string; readonly key: string }> {
  const { selfSignedCertificate } = await import('./certificate.ts');
  const pem = withFile((file) =>
    selfSignedCertificate(file, configuredNames(listen), [...ownNames(), LOOPBACK, '::1', ...externalAddresses()]),
  );
  return { cert: pem, key: pem };
}

/**
 * Wraps the handler in the host, origin, authentication and size checks. It also works for a server that the caller has
 * opened.
 */
export function guarded(
  options: Omit<HttpOptions, 'withCertificateFile'>,
): (request: IncomingMessage, response: ServerResponse, awaitsContinue: boolean) => void {
  const { handler, authenticate, bodyBytesMax = HTTP_LIMITS.bodyBytesMax, formatError, onError } = options;
  const names = [...ownNames(), ...configuredNames(options.listen)];
  const isRaw = typeof handler === 'function';
  // Replacing the global Request and Response would affect every other user of fetch in the process.
  const handle = isRaw ? handler : getRequestListener(handler.fetch, { overrideGlobalObjects: false });
  const tooLarge: Refusal = { status: 413, message: `the request body is larger than ${bodyBytesMax} bytes` };

  const serve = async (
    request: IncomingMessage,
    response: ServerResponse,
    awaitsContinue: boolean,
  ): Promise<Refusal | undefined> => {
    const refusal = checkHostAndOrigin(
      options.allowsOtherOrigins === true ? { host: request.headers.host } : request.headers,
      names,
    );
    if (refusal !== undefined) return refusal;
    if (authenticate !== 'handler' && !(await authenticate(request)))
      return { status: 401, message: 'the token is missing or wrong; send it as "Authorization: Bearer TOKEN"' };
    if (!isRaw && Number(request.headers['content-length']) > bodyBytesMax) return tooLarge;
    if (awaitsContinue) response.writeContinue();
    if (!isRaw && request.headers['transfer-encoding'] !== undefined && !(await bufferBody(request, bodyBytesMax)))
      return tooLarge;
    await handle(request, response);
    return undefined;
  };
  const refuse = (response: ServerResponse, refusal: Refusal): void => {
    const { type, body } = formatError?.(refusal) ?? {
      type: 'text/plain; charset=utf-8',
      body: `${refusal.message}\n`,
    };
    if (refusal.status === 401) response.setHeader('www-authenticate', 'Bearer');
    response
      .writeHead(refusal.status, {
        'content-type': type,
        'content-length': Buffer.byteLength(body),
        'x-content-type-options': 'nosniff',
      })
      .end(body);
  };
  return (request, response, awaitsContinue) => {
    serve(request, response, awaitsContinue)
      .then((refusal) => refusal && refuse(response, refusal))
      .catch((error: unknown) => {
        if (response.destroyed) return;
        onError(`${request.method} request failed: ${messageOf(error)}`);
        if (response.headersSent) response.destroy();
        else refuse(response, { status: 500, message: 'internal error; see the log of this server' });
      });
  };
}

/** Reads a body of unknown length into `rawBody`, where hono's adapter looks first. False if it exceeds the limit. */
async function bufferBody(request: IncomingMessage, bytesMax: number): Promise<boolean> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > bytesMax) break;
    chunks.push(chunk);
  }
  if (length > bytesMax) request.resume();
  else Object.assign(request, { rawBody: Buffer.concat(chunks) });
  return length <= bytesMax;
}

function ownNames(): readonly string[] {
  const name = hostname().toLowerCase();
  return ['localhost', name, `${name.replace(/\..*/, '')}.local`].filter(isHostName);
}

function configuredNames({ host, allowedHosts }: ListenSettings): readonly string[] {
  return [...(WILDCARDS.includes(host) ? [] : [host.replace(/%.*/, '')]), ...allowedHosts].map((name) =>
    name.toLowerCase().replace(/\.$/, ''),
  );
}

function externalAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((list = []) =>
    list.flatMap(({ family, internal, address }) => (family === 'IPv4' && !internal ? [address] : [])),
  );
}

function listenFault(error: unknown, { host, port }: ListenSettings): Fault {
  const fault = (why: string, next: Advice | string): Fault =>
    new Fault(ERROR_CODE.cannotListen, `cannot listen on ${formatHostPort(host, port)}: ${why}`, {
      next,
      cause: error,
    });
  switch ((error as NodeJS.ErrnoException).code ?? '') {
    case 'EADDRINUSE':
      return fault(
        'the port is in use',
        inTerminal(
          `Stop the program that uses it (\`ss -ltnp sport = :${port}\` names it), or choose another port with --listen.`,
        ),
      );
    case 'EACCES':
      return fault('this user may not use the port', inTerminal('Choose a port above 1023 with --listen.'));
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return fault(
        `${hostname()} does not have that address`,
        inTerminal(`Use one of its addresses, or --listen :${port} for all of them.`),
      );
    default:
      return fault(messageOf(error), inTerminal('Choose another address with --listen.'));
  }
}
