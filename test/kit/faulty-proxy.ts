/** An HTTP proxy before an S3 server on this machine. As a program: `faulty-proxy.ts SERVER_PORT OWN_PORT ONE_IN`. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';

interface Faults {
  /** In turn, such a request gets a 503, is cut off, or has its response cut off. */
  readonly failsOneIn: number;
  readonly hasObjectLock?: boolean;
  /** The number of downloads of over 1 MB that are still to be cut off. */
  cutsLargeDownloads?: number;
}

const NEEDS_CHECKSUM = 'Content-MD5 HTTP header is required for Put Object requests with Object Lock parameters';
const errorOf = (code: string, text: string): string => `<Error><Code>${code}</Code><Message>${text}</Message></Error>`;

export async function startFaultyProxy(
  serverPort: number,
  faults: Faults,
  port = 0,
  host = '127.0.0.1',
): Promise<{ port: number; faults: Faults; close(): void }> {
  let count = 0;
  const server = createServer((incoming, outgoing) => {
    const { method, url: path = '', headers } = incoming;
    count += 1;
    const fault = ['503', 'request', 'response'][(count / faults.failsOneIn) % 3];
    const refuse = (status: number, body: string): void =>
      void incoming.resume().on('end', () => outgoing.writeHead(status).end(body));
    if (fault === '503') return refuse(503, errorOf('SlowDown', 'Reduce your request rate.'));
    if (fault === 'request') return void outgoing.destroy();
    const isUpload = method === 'PUT' && /^\/[^/]+\/./.test(path);
    if (faults.hasObjectLock === true && isUpload && headers['content-md5'] === undefined)
      return refuse(400, errorOf('InvalidRequest', NEEDS_CHECKSUM));
    const forwarded = request({ host: '127.0.0.1', port: serverPort, method, path, headers }, (response) => {
      const isCut =
        (faults.cutsLargeDownloads ?? 0) > 0 && method === 'GET' && Number(response.headers['content-length']) > 1e6;
      if (isCut) faults.cutsLargeDownloads = (faults.cutsLargeDownloads ?? 0) - 1;
      outgoing.writeHead(response.statusCode ?? 502, response.headers);
      if (fault !== 'response' && !isCut) return void response.pipe(outgoing);
      response.once('data', (piece: Buffer) => outgoing.write(piece.subarray(0, piece.length / 2)));
      response.on('end', () => setTimeout(() => outgoing.destroy(), 5));
    });
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
  });
  await once(server.listen(port, host), 'listening');
  return { port: (server.address() as AddressInfo).port, faults, close: () => server.close().closeAllConnections() };
}

if (import.meta.main)
  await startFaultyProxy(
    Number(process.argv[2]),
    { failsOneIn: Number(process.argv[4]) },
    Number(process.argv[3]),
    '0.0.0.0',
  );
