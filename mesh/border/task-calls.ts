/** Task calls between neighbours. They bypass the log, so the caller repeats one that is lost (F-14). */
import { COMMAND } from '#mesh/federation/site-order.ts';
import type { BorderCore } from './core.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import type { Neighbour } from './neighbour.ts';
import type { SiteConnection } from './site-connection.ts';
import type { CallResult } from './step.ts';

export class TaskCalls {
  readonly #core: BorderCore;

  constructor(core: BorderCore) {
    this.#core = core;
  }

  send(site: string, ticket: number, body: Uint8Array): void {
    const line = this.#core.neighbours.get(site)?.line;
    if (line == null || line.tickets.size >= LIMITS.callsMax)
      this.#core.out.results.push({ ticket, result: 'unreachable' });
    else line.tickets.set(line.call('site.task', body), ticket);
  }

  onCall(line: SiteConnection, { site }: Neighbour, id: number, body: Uint8Array): void {
    if (!site.exports.includes(COMMAND)) return line.refuse(id, 'not-allowed');
    if (line.serving >= LIMITS.callsMax) return line.refuse(id, 'busy');
    line.serving += 1;
    this.#core.out.calls.push({ connection: line.session.id, id, site: site.text, body: new Uint8Array(body) });
  }

  respond(connection: number, id: number, body: Uint8Array | null): void {
    const line = this.#core.lines.get(connection);
    if (line === undefined) return;
    line.serving -= 1;
    if (body === null) line.refuse(id, 'busy');
    else line.answer(id, body);
  }

  onResult(line: SiteConnection, id: number, result: CallResult): void {
    const ticket = line.tickets.get(id);
    line.tickets.delete(id);
    if (ticket !== undefined) this.#core.out.results.push({ ticket, result });
  }

  onRefused(line: SiteConnection, id: number, code: string): void {
    if (code === 'not-here') this.onResult(line, id, 'unsupported');
    else this.onResult(line, id, code === 'not-allowed' ? code : 'unreachable');
  }

  onEnded(line: SiteConnection): void {
    for (const id of line.tickets.keys()) this.onResult(line, id, 'unreachable');
  }
}
