/** Merges an image's layers into one archive of its file system. */
import { posix } from 'node:path';
import { entriesOf } from '#core/node/local-archive.ts';
import type { ArchiveEntry } from './tar-archive.ts';

const WHITEOUT = '.wh.';
const OPAQUE = '.wh..wh..opq';

/** Reads one uncompressed layer. It may be called twice. */
type Layer = () => AsyncIterable<Uint8Array>;
type Header = ArchiveEntry['header'];

const pathOf = (name: string): string => posix.resolve('/', name);

/** Yields the entries that no later layer deletes or replaces. Each entry's content must be read before the next. */
export async function* flattened(layers: readonly Layer[]): AsyncGenerator<ArchiveEntry> {
  /** The paths that a later layer has written or deleted. */
  const decided = new Set(['/']);
  /** The paths below which earlier layers no longer count. */
  const closed = new Set<string>();
  const isHidden = (path: string): boolean => {
    for (let folder = path; folder !== '/';) {
      folder = posix.dirname(folder);
      if (closed.has(folder)) return true;
    }
    return decided.has(path);
  };
  for (const layer of layers.toReversed()) {
    const deciding = new Set<string>();
    const closing = new Set<string>();
    /** The hard links that stay although their target does not, by target. */
    const orphans = new Map<string, Header[]>();
    for await (const entry of entriesOf(layer())) {
      const { header } = entry;
      const path = pathOf(header.name);
      const { dir, base } = posix.parse(path);
      if (base === OPAQUE) closing.add(dir);
      else if (base.startsWith(WHITEOUT))
        for (const set of [deciding, closing]) set.add(posix.join(dir, base.slice(WHITEOUT.length)));
      else if (!isHidden(path)) {
        deciding.add(path);
        if (header.type !== 'directory') closing.add(path);
        const target = header.type === 'link' ? pathOf(header.linkname ?? '') : undefined;
        if (target !== undefined && isHidden(target)) orphans.set(target, [...(orphans.get(target) ?? []), header]);
        else yield header.type === 'file' ? { header, content: entry as AsyncIterable<Uint8Array> } : { header };
      }
      entry.resume();
    }
    if (orphans.size > 0) yield* adopted(layer, orphans);
    for (const path of deciding) decided.add(path);
    for (const path of closing) closed.add(path);
  }
}

/** Gives each target's content to its first link, and points the other links there. */
async function* adopted(layer: Layer, orphans: ReadonlyMap<string, readonly Header[]>): AsyncGenerator<ArchiveEntry> {
  for await (const entry of entriesOf(layer())) {
    const [first, ...others] = orphans.get(pathOf(entry.header.name)) ?? [];
    if (first !== undefined)
      yield { header: { ...entry.header, name: first.name, pax: null }, content: entry as AsyncIterable<Uint8Array> };
    for (const other of others) yield { header: { ...other, linkname: first?.name ?? '', pax: null } };
    entry.resume();
  }
}
