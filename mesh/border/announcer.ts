/** Sends and receives announcements (news.ts), and chooses routes from them. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { NEVER } from '#core/time/time.ts';
import { SUMMARY, TRANSIT } from '#mesh/federation/site-order.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import type { BorderCore } from './core.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import type { SiteConnection } from './site-connection.ts';
import { decodeNews, encodeNews } from './messages.ts';
import type { Neighbour } from './neighbour.ts';
import { heardFrom, newsFor, type SiteNews } from './news.ts';
import type { Home } from './step.ts';

export class Announcer {
  readonly #core: BorderCore;

  constructor(core: BorderCore) {
    this.#core = core;
  }

  onNews(line: SiteConnection, neighbour: Neighbour, id: number, body: Uint8Array): void {
    const news = decodeNews(body);
    const { own } = this.#core;
    if (news === undefined || own === null) return this.#core.misbehaved(line, 'its news does not decode');
    neighbour.news = heardFrom(own, neighbour.site.aid, news);
    line.answer(id, new Uint8Array(0));
    this.announceAll();
  }

  announceAll(): void {
    for (const neighbour of this.#core.neighbours.values()) this.announce(neighbour);
  }

  /** Sends a neighbour the announcements if they have changed, within a rate limit. */
  announce(neighbour: Neighbour): void {
    const { line } = neighbour;
    const { home, own, now, crypto } = this.#core;
    if (line === null || home === null || own === null) return;
    const body = fitting(this.#newsFor(neighbour, home, own));
    const digest = hex(crypto.sha256(body));
    neighbour.newsAt = digest === neighbour.announced ? NEVER : neighbour.announcedAt + LIMITS.newsMsMin;
    if (now.mono < neighbour.newsAt) return;
    Object.assign(neighbour, { announced: digest, announcedAt: now.mono, newsAt: NEVER });
    line.call('site.news', body);
  }

  #newsFor({ site }: Neighbour, { name, summary }: Home, own: Aid): readonly SiteNews[] {
    const isOpen = site.exports.includes(TRANSIT);
    const self: SiteNews = { way: [own], name, summary: site.exports.includes(SUMMARY) ? summary : null, open: isOpen };
    const others = [...this.#core.neighbours.values()].filter(
      (other) => isOpen && other.line !== null && other.site.exports.includes(TRANSIT),
    );
    return newsFor(self, site.aid, others.flatMap(({ news }) => news)); // oxfmt-ignore
  }

  /**
   * Returns the shortest known route to another mesh, as a list of sites that starts with this site. Undefined if no
   * route is known.
   */
  wayTo(target: Aid): readonly Aid[] | undefined {
    const { own, neighbours } = this.#core;
    if (own === null) return undefined;
    if (neighbours.has(aidText(target))) return [own, target];
    const ways = [...neighbours.values()].flatMap(({ news }) =>
      news.map(({ way }) => way).filter((way) => bytesEqual(way.at(-1) ?? own, target)),
    );
    const [shortest] = ways.toSorted((a, b) => a.length - b.length);
    return shortest === undefined ? undefined : [own, ...shortest];
  }
}

/** Encodes as many announcements as fit one message. */
function fitting(news: readonly SiteNews[]): Uint8Array {
  const body = encodeNews(news);
  return body.length <= LIMITS.newsBytesMax || news.length < 2
    ? body
    : fitting(news.slice(0, Math.ceil(news.length / 2)));
}
