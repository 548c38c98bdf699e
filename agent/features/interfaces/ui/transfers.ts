/** Streams stored files to and from the browser. */
import { Readable } from 'node:stream';
import * as z from 'zod';
import { RELEASES_PREFIX } from '#agent/features/storage/objects/public/releases.ts';
import { newToken } from '#agent/platform/http/guards.ts';
import type { StoredFile, StreamedFile } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { UI_LIMITS } from './limits.ts';
import type { Session } from './session.ts';

const multipart = { name: z.string(), upload: z.string() };

/**
 * One step of an upload. A small file is one `put`. A large file goes in parts, which the browser can repeat on another
 * node.
 */
export const uploadStep = z.discriminatedUnion('step', [
  z.object({ step: z.literal('check'), name: z.string() }),
  z.object({ step: z.literal('put'), name: z.string() }),
  z.object({ step: z.literal('begin'), ...multipart }),
  z.object({ step: z.literal('part'), ...multipart, number: z.coerce.number() }),
  z.object({ step: z.literal('abort'), ...multipart }),
]);
export const uploadEnd = z.object({ ...multipart, parts: z.array(z.object({ number: z.int(), etag: z.string() })) });

/**
 * Returns the name and risk setting with which to store an upload. A release can be downloaded again, so a single copy
 * of it is enough while a node is offline.
 */
export function destinationOf(name: string): { readonly name: string; readonly acceptRisk: boolean } {
  return { name, acceptRisk: name.startsWith(RELEASES_PREFIX) };
}

export function upload(
  { client }: Session,
  input: z.infer<typeof uploadStep>,
  body: AsyncIterable<Uint8Array>,
): Promise<unknown> {
  if (input.step === 'check')
    return client.call('objects.stat', { name: input.name }).then((object) => ({ exists: object !== null }));
  if (input.step === 'put') return client.call('objects.put', destinationOf(input.name), { body });
  const target = { ...destinationOf(input.name), upload: input.upload };
  if (input.step === 'part') return client.call('objects.upload-part', { ...target, number: input.number }, { body });
  if (input.step === 'abort') return client.call('objects.upload-abort', target);
  return client.call('objects.upload-begin', { ...target, metadata: {} });
}

/**
 * Serves downloads by short-lived tickets. A browser's download sends no authorization header, so its URL holds a
 * ticket for one version of one file.
 */
export class Downloads {
  readonly #tickets = new Map<string, { readonly session: Session; readonly file: StoredFile | StreamedFile }>();

  /** Issues a ticket for a file, and returns its download URL, relative to the page. */
  offer(session: Session, file: StoredFile | StreamedFile): string {
    const ticket = newToken();
    this.#tickets.set(ticket, { session, file });
    systemClock.after(UI_LIMITS.downloadTicketMs, () => this.#tickets.delete(ticket)).unref();
    return `download/${ticket}`;
  }

  async serve(ticket: string, signal: AbortSignal): Promise<Response> {
    const expired = (): Response => new Response('This download has expired. Start it again.\n', { status: 404 });
    const offered = this.#tickets.get(ticket);
    if (offered === undefined) return expired();
    const { client } = offered.session;
    const { file } = offered;
    const object = 'open' in file ? file : await client.call('objects.stat', file);
    if (object === null) return expired();
    const fileName = Buffer.from(object.name.replace(/.*\//s, '')).toString('hex').replace(/../g, '%$&');
    const content = 'open' in file ? file.open(signal) : client.stream('objects.get', file, { signal });
    const chunks = Readable.from(content, { objectMode: false });
    return new Response(ReadableStream.from(chunks), {
      headers: {
        // Stored HTML must never run in the page's origin, where it could use the browser's key.
        'content-type': 'application/octet-stream',
        'content-disposition': `attachment; filename*=UTF-8''${fileName}`,
        ...(object.size !== undefined && { 'content-length': String(object.size) }),
        'cache-control': 'no-store',
      },
    });
  }
}
