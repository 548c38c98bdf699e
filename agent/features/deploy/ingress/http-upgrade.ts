/** Forwards a request for another protocol, such as WebSocket, and joins the two connections if the backend agrees. */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { connectBackend, tunnelToBackend } from './backend-tls.ts';
import { endToEnd, headOf, requestHead, statusLine } from './http-messages.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Outcome, Pool, Target } from './pool.ts';
import { splice } from './port-proxy.ts';
import { ResponseParser } from './response-parser.ts';

export function forwardUpgrade(
  pool: Pool,
  target: Target,
  { request, client }: { readonly request: IncomingMessage; readonly client: Duplex },
  refuse: (status: number, text: string) => void,
): Promise<Outcome> {
  const { method = '', headers } = request;
  const bodyBytes = Number(headers['content-length'] ?? 0);
  const parser = new ResponseParser(LIMITS.headerBytesMax);
  parser.expect(method);
  const backend: Duplex = tunnelToBackend(target) ?? connectBackend(target);
  const abort = (): void => void backend.destroy(new Error('the connection was lost'));
  backend.once('close', pool.track(target.node, abort));
  client.once('close', abort);

  let mayRepeat = true;
  let isAnswered = false;
  backend.once('connect', () => {
    mayRepeat = method === 'GET' && bodyBytes === 0;
    const connection = ['Connection', 'Upgrade', 'Upgrade', headers.upgrade ?? ''];
    backend.write(requestHead(request, pool.sendsForwardedFor(target), connection), 'latin1');
    // Only the body is sent. A backend that declines the upgrade would read further bytes as an unchecked request.
    if (bodyBytes > 0) request.pipe(backend, { end: false });
  });
  return new Promise((resolve) => {
    const onEnd = (): void => onData(null);
    const onData = (bytes: Buffer | null): void => {
      const part = parser.read(bytes);
      if (part instanceof Error) return void backend.destroy(part);
      const { head, body, isLast } = part;
      const isUpgraded = head?.statusCode === 101;
      if (head !== undefined) {
        isAnswered = true;
        resolve(null);
        const fields = isUpgraded ? head.rawHeaders : [...endToEnd(head.rawHeaders), 'Connection', 'close'];
        client.write(headOf(statusLine(head), fields), 'latin1');
      }
      const isFull = body !== undefined && !client.write(body);
      if (isUpgraded) {
        client.off('close', abort);
        splice(pool, target.node, client, backend.off('data', onData).off('end', onEnd));
      } else if (isLast) {
        backend.destroy();
        client.resume().end(() => client.destroy());
      } else if (isFull) {
        backend.pause();
        client.once('drain', () => backend.resume());
      }
    };
    backend.on('data', onData).on('end', onEnd);
    backend.on('error', (error) => {
      client.off('close', abort);
      if (isAnswered) client.destroy();
      else if (!mayRepeat) refuse(502, `the replica failed while it had this request: ${error.message}`);
      resolve(mayRepeat ? error : null);
    });
  });
}
