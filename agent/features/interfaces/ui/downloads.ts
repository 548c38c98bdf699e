/** Streams files to the browser, and tells the page why a download has failed. */
import { once } from 'node:events';
import { Readable } from 'node:stream';
import type { StoredFile, StreamedFile } from '#agent/platform/contract/panel.ts';
import { newToken } from '#agent/platform/http/guards.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { errors } from './errors.ts';
import { UI_LIMITS } from './limits.ts';
import type { Session } from './session.ts';

interface Ticket {
  readonly session: Session;
  readonly file: StoredFile | StreamedFile;
  /** Resolves when the download has ended, with its fault if it failed. A cancelled or unused ticket has none. */
  readonly end: PromiseWithResolvers<Fault | undefined>;
  isUsed: boolean;
}

/**
 * Serves downloads by short-lived tickets. A browser's download sends no authorization header, so its URL holds a
 * ticket for one version of one file.
 */
export class Downloads {
  readonly #tickets = new Map<string, Ticket>();

  /** Issues a ticket for a file, and returns its download URL, relative to the page. */
  offer(session: Session, file: StoredFile | StreamedFile): string {
    const id = newToken();
    const ticket: Ticket = { session, file, end: Promise.withResolvers(), isUsed: false };
    this.#tickets.set(id, ticket);
    const expire = (): void => {
      this.#tickets.delete(id);
      if (!ticket.isUsed) ticket.end.resolve(undefined);
    };
    systemClock.after(UI_LIMITS.downloadTicketMs, expire).unref();
    return `download/${id}`;
  }

  /** Waits until the download has ended, and throws if it has failed. A browser itself shows no cause. */
  async awaitEnd(id: string): Promise<void> {
    const fault = await this.#tickets.get(id)?.end.promise;
    if (fault !== undefined) throw fault;
  }

  async serve(id: string, signal: AbortSignal): Promise<Response> {
    const ticket = this.#tickets.get(id);
    if (ticket === undefined) return new Response('This download has expired. Start it again.\n', { status: 404 });
    ticket.isUsed = true;
    const { session, file, end } = ticket;
    const name = file.name.replace(/.*\//s, '');
    const fail = (error: unknown): Fault => {
      const fault = faultOf(name, error);
      end.resolve(signal.aborted ? undefined : fault);
      return fault;
    };
    try {
      const { size, open } = 'open' in file ? file : await streamOf(session, file);
      const chunks = Readable.from(open(signal), { objectMode: false });
      chunks.once('error', fail).once('close', () => end.resolve(undefined));
      // A failure before the first byte can still get an error status, so that the browser saves no file.
      await once(chunks, 'readable');
      return new Response(ReadableStream.from(chunks), { headers: headersOf(name, size) });
    } catch (error) {
      const { message, next } = fail(error);
      return new Response(`${message}. ${next}\n`, { status: 502 });
    }
  }
}

async function streamOf({ client }: Session, file: StoredFile): Promise<Omit<StreamedFile, 'name'>> {
  const object = await client.call('objects.stat', file);
  if (object === null) throw new Fault(errors.pageOutOfDate, 'this version is no longer stored');
  return { size: object.size, open: (signal) => client.stream('objects.get', file, { signal }) };
}

function faultOf(name: string, cause: unknown): Fault {
  const message = `the download of ${name} has failed: ${messageOf(cause)}`;
  if (isFault(cause)) return new Fault(cause, message, { cause, next: cause });
  return new Fault(errors.pageOutOfDate, message, { cause, next: 'Start it again.' });
}

function headersOf(name: string, size: number | undefined): Record<string, string> {
  const encoded = Buffer.from(name).toString('hex').replace(/../g, '%$&');
  return {
    // Stored HTML must never run in the page's origin, where it could use the browser's key.
    'content-type': 'application/octet-stream',
    'content-disposition': `attachment; filename*=UTF-8''${encoded}`,
    ...(size !== undefined && { 'content-length': String(size) }),
    'cache-control': 'no-store',
  };
}
