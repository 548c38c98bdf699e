/** The S3 protocol on the HTTP layer, with path-style addresses. */
import { releaseBlock } from '#core/node/block-pool.ts';
import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import type { EndpointApplication } from '#agent/platform/http/endpoint.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { corsHeaders } from './cors.ts';
import type { Key, KeyFinder } from './credentials.ts';
import { isBucketName, type Reply, S3Request, xmlReply } from './request.ts';
import { dispatch } from './routes.ts';
import { S3Error, toS3Error } from './public/s3-error.ts';
import { authenticate } from './signature.ts';
import { parseTarget } from './target.ts';
import { renderXml } from './xml.ts';

export function application(open: (key?: Key) => Promise<ObjectStore>, findKey: KeyFinder): EndpointApplication {
  tuneHeapForTransfers();
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<Reply> => {
    const { method, headers } = request;
    const target = parseTarget(request.url ?? '/');
    const [bucket = '', ...key] = target.segments;
    const cors = headers.origin === undefined ? undefined : corsHeaders(await open(), bucket, request);
    response.setHeaders(new Map(Object.entries({ vary: 'Origin', ...cors })));
    if (method === 'OPTIONS') {
      if (headers.origin === undefined || headers['access-control-request-method'] === undefined)
        throw new S3Error('InvalidRequest', 'OPTIONS needs the headers Origin and Access-Control-Request-Method.');
      if (cors === undefined) throw new S3Error('AccessDenied', "The bucket's CORS rules do not allow this request.");
      return {};
    }
    if (method === 'POST' && isBucketName(bucket) && key.join('/') === '' && target.query.size === 0)
      return (await import('./form-upload.ts')).postObject(request, bucket, findKey, open, systemClock.wall());
    const signed = await authenticate(request, target, findKey, systemClock.wall());
    return dispatch(new S3Request(request, target, signed, await open(signed.key)));
  };
  const handler = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const id = randomUUID();
    response.setHeader('x-amz-request-id', id);
    try {
      await send(await respond(request, response), response);
    } catch (error) {
      if (response.headersSent) throw error;
      const { status, code, message, headers } = toS3Error(error);
      request.resume();
      await send({ ...xmlReply('Error', { Code: code, Message: message, RequestId: id }, headers), status }, response);
    }
  };
  return {
    handler,
    authenticate: 'handler',
    allowsOtherOrigins: true,
    formatError: ({ status, message }) => ({
      type: 'application/xml',
      body: renderXml('Error', { Code: status === 500 ? 'InternalError' : 'AccessDenied', Message: message }),
    }),
  };
}

/** Sends a reply. The headers go out with the first bytes, so that an unreadable object still gets an error status. */
async function send({ status = 200, headers = {}, body = '' }: Reply, response: ServerResponse): Promise<void> {
  if (typeof body === 'string') {
    const isEmpty = status === 204 || status === 304;
    response.writeHead(status, isEmpty ? headers : { ...headers, 'content-length': Buffer.byteLength(body) }).end(body);
    return;
  }
  for await (const piece of response.req.method === 'HEAD' ? [] : body) {
    if (response.destroyed) return;
    if (!response.headersSent) response.writeHead(status, headers);
    if (!response.write(piece, () => releaseBlock(piece))) await drained(response);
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
