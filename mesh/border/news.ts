/**
 * Announcements between meshes: each one's total capabilities, and the meshes reachable through it. An announcement lists the sites that it has passed, and a
 * site drops one that lists itself, which prevents loops.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { Fields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { textsOf } from '#mesh/federation/site-order.ts';
import type { RmpInput } from '#core/msgpack/value.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';

/** A mesh's total capabilities. The number of its machines is not revealed. */
export interface SiteSummary {
  readonly cores: number;
  readonly memoryBytes: number;
  readonly storageBytes: number;
  readonly gpus: number;
  readonly skills: readonly string[];
}

/** An announcement about one mesh. */
export interface SiteNews {
  /** The route, from the announcing neighbour to the mesh itself. */
  readonly way: readonly Aid[];
  readonly name: string;
  /** The announced mesh's total capabilities; null if that mesh does not share them. */
  readonly summary: SiteSummary | null;
  /** Whether the receiver may pass this announcement on, and forward other meshes' requests to the announced mesh. */
  readonly open: boolean;
}

/** Converts announcements to their wire format. */
export function newsInput(news: readonly SiteNews[]): RmpInput {
  return news.map(({ way, name, summary, open }) => ({
    w: way,
    n: name,
    o: open,
    s:
      summary === null
        ? undefined
        : { c: summary.cores, m: summary.memoryBytes, d: summary.storageBytes, g: summary.gpus, k: summary.skills },
  }));
}

export function readNews(fields: Fields, name: string): readonly SiteNews[] {
  return fields.list(name, LIMITS.routesMax + 1).map((value) => {
    const item = new Fields(value);
    const news: SiteNews = {
      way: item.bytesList('w', 32, FEDERATION_LIMITS.hopsMax),
      name: item.text('n', FEDERATION_LIMITS.nameBytesMax),
      open: item.flag('o'),
      summary: item.optional('s', readSummary) ?? null,
    };
    fields.require(item.sound && news.way.length > 0, 'news of a site is malformed');
    return news;
  });
}

function readSummary(item: Fields): SiteSummary {
  const sum = item.nested('s');
  const number = (name: string): number => sum.integer(name, 0, Number.MAX_SAFE_INTEGER);
  const summary = {
    cores: number('c'),
    memoryBytes: number('m'),
    storageBytes: number('d'),
    gpus: number('g'),
    skills: textsOf(sum, 'k', LIMITS.skillsMax, 48),
  };
  item.require(sum.sound, 'the summary is malformed');
  return summary;
}

/**
 * Keeps those of a neighbour's announcements whose route starts at that neighbour, avoids this mesh and has no loop.
 */
export function heardFrom(own: Aid, neighbour: Aid, news: readonly SiteNews[]): readonly SiteNews[] {
  return news.filter(({ way }) => {
    const [first] = way;
    const isStraight = way.every(
      (site, at) => !bytesEqual(site, own) && !way.slice(0, at).some((other) => bytesEqual(other, site)),
    );
    return first !== undefined && bytesEqual(first, neighbour) && isStraight;
  });
}

/** The announcements for a neighbour: this mesh, and the shortest route to each other mesh that avoids that neighbour. */
export function newsFor(self: SiteNews, neighbour: Aid, behind: readonly SiteNews[]): readonly SiteNews[] {
  const [own] = self.way;
  const shortest = new Map<string, SiteNews>();
  for (const news of behind) {
    const target = news.way.at(-1);
    const leadsBack = news.way.some((site) => bytesEqual(site, neighbour));
    if (
      own === undefined ||
      target === undefined ||
      !news.open ||
      leadsBack ||
      news.way.length >= FEDERATION_LIMITS.hopsMax
    )
      continue;
    const key = target.join();
    const known = shortest.get(key);
    if (known === undefined || news.way.length < known.way.length - 1)
      shortest.set(key, { ...news, way: [own, ...news.way] });
  }
  const nearest = [...shortest.values()].toSorted((a, b) => a.way.length - b.way.length);
  return [self, ...nearest.slice(0, LIMITS.routesMax)];
}
