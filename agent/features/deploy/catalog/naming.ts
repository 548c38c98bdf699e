/** Chooses the name under which a catalogue is stored. Pure. */
import { hash } from 'node:crypto';
import { slugOf } from './casaos.ts';
import { isUrl } from './sources.ts';

/** Leaves room for a number within the 40 characters of a name. */
const DERIVED_CHARACTERS_MAX = 36;

/** Where a catalogue came from, in a form that every node may read. */
export interface Origin {
  /** A path, or a URL without its login and query, which may hold credentials. */
  readonly source: string;
  /** Tells apart URLs that differ only in their query. It is too short to give away a token. Absent if unknown. */
  readonly queryDigest?: string | undefined;
}

export function originOfSource(given: string): Origin {
  if (!isUrl(given)) return { source: given };
  const query = /\?[^#]*/.exec(given)?.[0] ?? '';
  return { source: given.replace(/(?<=\/\/)[^/]*@|[?#].*/g, ''), queryDigest: hash('sha256', query).slice(0, 4) };
}

export function isSameOrigin(stored: Origin, given: Origin): boolean {
  return stored.source === given.source && (stored.queryDigest ?? given.queryDigest) === given.queryDigest;
}

/** Returns the name of the known catalogue with this origin, or else a name that no catalogue has. */
export function nameFor(origin: Origin, known: readonly (Origin & { readonly name: string })[]): string {
  const same = known.find((each) => isSameOrigin(each, origin));
  if (same !== undefined) return same.name;
  const derived = nameOf(origin.source).slice(0, DERIVED_CHARACTERS_MAX);
  const taken = new Set(known.map(({ name }) => name));
  let name = derived;
  for (let number = 2; taken.has(name); number += 1) name = `${derived}-${number}`;
  return name;
}

/** A repository's archive is named after the repository, not after its branch. */
function nameOf(source: string): string {
  const path = source.replace(/\/archive\/.*\.zip$|\.zip$|[/\\]Apps$/i, '');
  return slugOf(path.split(/[/\\]/).at(-1) ?? '') || 'apps';
}
