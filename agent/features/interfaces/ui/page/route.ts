/** The address of a page: `#/PANEL/ITEM?section=ID&since=MS&q=TEXT`. */
import { type Route, START_PANEL } from '../panels/protocol.ts';

export function parseRoute(hash: string): Route {
  const [, panel, item, search] = /^#\/([^/?]*)(?:\/([^?]+))?(?:\?(.*))?$/.exec(hash) ?? [];
  const parameters = new URLSearchParams(search);
  return {
    panel: panel || START_PANEL,
    // Unlike decodeURIComponent, this does not throw on a mistyped address.
    item: item && (new URLSearchParams(`item=${item}`).get('item') ?? undefined),
    sinceMs: Number(parameters.get('since')) || undefined,
    query: parameters.get('q') ?? undefined,
    section: parameters.get('section') ?? undefined,
  };
}

export function hrefOf({ panel, item, section, sinceMs, query }: Route): string {
  const search = new URLSearchParams({
    ...(section ? { section } : {}),
    ...(sinceMs ? { since: String(sinceMs) } : {}),
    ...(query ? { q: query } : {}),
  }).toString();
  return `#/${encodeURIComponent(panel)}${item ? `/${encodeURIComponent(item)}` : ''}${search && `?${search}`}`;
}
