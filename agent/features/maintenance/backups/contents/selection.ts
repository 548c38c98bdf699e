/** Applies the owner's choice of host paths and images to the state that a run has listed. Pure. */
import { type Contents, type HostPathView, type Include, omissionOf } from '../model/contents.ts';
import { blobName, hostPathOf, keyOf, type SavedItem, SERVICE } from '../state/manifest.ts';

const isDispensable = ({ state }: HostPathView): boolean => state === 'excluded' || state === 'runtime';

/**
 * Returns the items without the host paths that are not included. A path that is excluded or holds no data does not make
 * its app partly backed up, so it is in `excluded` instead.
 * Unless `images` is named, a pulled image is copied only if an app runs it.
 */
export function select(
  items: readonly SavedItem[],
  { hostPaths }: Contents,
  words: Include,
): { items: SavedItem[]; excluded: string[] } {
  const needed = new Set(items.flatMap(({ needs }) => needs));
  const ofService = (item: SavedItem): SavedItem => {
    const own = hostPaths.filter(({ app }) => app === item.name);
    const stateOf = (id: string): string | undefined =>
      own.find(({ path }) => path === hostPathOf(blobName(SERVICE, id)))?.state;
    // The path of an app that was deployed since the sizes were measured waits for the next run.
    const blobs = item.blobs.filter(({ id, access }) => access !== 'host' || stateOf(id) === 'included');
    const unknown = item.blobs.filter(({ id, access }) => access === 'host' && stateOf(id) === undefined);
    const isOfPath = (text: string): boolean => own.some(({ path }) => text.startsWith(`${path} of ${item.name}`));
    const omitted = [
      ...item.omitted.filter((text) => !isOfPath(text)),
      ...own.flatMap((view) => (isDispensable(view) ? [] : (omissionOf(view) ?? []))),
      ...unknown.map(({ id }) => `${hostPathOf(blobName(SERVICE, id)) ?? id} of ${item.name}, which is new`),
    ];
    return { ...item, blobs, omitted };
  };
  const isUnused = (item: SavedItem): boolean =>
    item.kind === 'image' && !(item.value as { isPushed: boolean }).isPushed && !needed.has(keyOf(item));
  return {
    items: items.map((item) => {
      if (item.kind === SERVICE) return ofService(item);
      return isUnused(item) && !words.includes('images') ? { ...item, blobs: [], isOnDemand: true } : item;
    }),
    excluded: hostPaths.flatMap((view) => (isDispensable(view) ? (omissionOf(view) ?? []) : [])),
  };
}
