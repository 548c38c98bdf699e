/** An HTTP server on loopback that records what it receives. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export async function startWebhook() {
  const requests: { url: URL; headers: IncomingHttpHeaders; body: string; status: number }[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      requests.push({
        url: new URL(request.url!, webhook.url),
        headers: request.headers,
        body,
        status: webhook.status,
      });
      response.writeHead(webhook.status).end();
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const webhook = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    status: 200,
    requests,
    /** The accepted JSON bodies. */
    received: () =>
      requests.filter(({ status, body }) => status === 200 && body.startsWith('{')).map(({ body }) => JSON.parse(body)),
    close: () => void server.close(),
  };
  return webhook;
}
