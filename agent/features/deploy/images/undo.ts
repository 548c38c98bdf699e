/** Restores an image's earlier record, with its tags and layers, for `sentinel undo`. */
import { restorePurged } from '#agent/features/storage/objects/public/restore-purged.ts';
import type { Reversal, RevertedKey } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Library, objectOf } from './library.ts';
import { variantsOf } from './public/manifests.ts';
import { imageRecord } from './records.ts';

export async function reversalOf(platform: Platform, reverted: RevertedKey): Promise<Reversal> {
  const { key: digest, together, dryRun } = reverted;
  if (reverted.earlier === null) {
    // Something may use the image by now. Without tags, it is removed once nothing does.
    const added = imageRecord.parse(reverted.current);
    return { name: added.name, action: 'untag the added image', value: { ...added, tags: [] } };
  }
  const library = new Library(platform);
  const earlier = imageRecord.parse(reverted.earlier);
  const { usedAt } = imageRecord.parse(reverted.current ?? earlier);
  const objects = await library.objects();
  const restore = (blob: string): Promise<void> => restorePurged(objects, objectOf(blob), dryRun);
  await restore(digest);
  if (!dryRun && earlier.name !== '') {
    const read = (blob: string): Promise<Buffer> => restore(blob).then(() => library.document(objects, blob));
    const { variants } = await variantsOf(digest, earlier.architectures, read);
    for (const layer of variants.flatMap(({ layers }) => layers)) await restore(layer.digest);
  }
  const taken = library.records.local
    .list('')
    .entries.flatMap(({ key, value }) => (key === digest || together.has(key) ? [] : value.tags));
  const tags = earlier.tags.filter((tag) => !taken.includes(tag));
  return { name: earlier.name || "an app's files", value: { ...earlier, tags, usedAt } };
}
