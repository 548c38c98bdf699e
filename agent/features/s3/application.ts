/** The S3 protocol on the HTTP layer, with path-style addresses. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ObjectStore } from '#agent/features/objects/object-store.ts';
import type { EndpointApplication } from '#agent/platform/http/endpoint.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import { type Reply, S3Request, xmlReply } from './request.ts';
import { dispatch } from './routes.ts';
import { toS3Error } from './s3-error.ts';
import { authenticate, type Credentials } from './signature.ts';
import { parseTarget } from './target.ts';
import { renderXml } from './xml.ts';

export function application(open: () => Promise<ObjectStore>, credentials: () => Promise<Credentials>): EndpointApplication {
  collectBuffersEarly();
  const handler = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    try {
      const target = parseTarget(request.url ?? '/');
      const signed = authenticate(request, target, await credentials(), Date.now());
      await send(await dispatch(request.method ?? '', new S3Request(request, target, signed, await open())), response);
    } catch (error) {
      if (response.headersSent) throw error;
      const { status, code, message } = toS3Error(error);
      request.resume();
      await send({ ...xmlReply('Error', { Code: code, Message: message }), status }, response);
    }
  };
  return {
    handler,
    authenticate: 'handler',
    formatError: ({ status, message }) => ({
      type: 'application/xml',
      body: renderXml('Error', { Code: status === 500 ? 'InternalError' : 'AccessDenied', Message: message }),
    }),
  };
}

/** Headers go out with the first bytes, so that an unreadable object still gets an error status. */
async function send({ status = 200, headers = {}, body = '' }: Reply, response: ServerResponse): Promise<void> {
  if (typeof body === 'string') {
    const isEmpty = status === 204 || status === 304;
    response.writeHead(status, isEmpty ? headers : { ...headers, 'content-length': Buffer.byteLength(body) }).end(body);
    return;
  }
  for await (const piece of response.req.method === 'HEAD' ? [] : body) {
    if (response.destroyed) return;
    if (!response.headersSent) response.writeHead(status, headers);
    if (!response.write(piece)) await drained(response);
  }
  if (!response.headersSent) response.writeHead(status, headers);
  response.end();
}

function drained(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done).off('close', done);
      resolve();
    };
    response.on('drain', done).on('close', done);
  });
}
