/** What S3 knows about a version besides its metadata. Versions are immutable, so a later change of tags or ACL is a record of its own. */
import * as z from 'zod';
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { AMENDMENTS } from '#agent/features/storage/objects/public/store-types.ts';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { tagList } from './public/settings-schema.ts';

export type Tags = z.infer<typeof tagList>;

const checksum = z.object({ algorithm: z.string(), isComposite: z.boolean(), value: z.string() });
export type StoredChecksum = z.infer<typeof checksum>;

const schema = z.object({
  tags: tagList.optional(),
  isPublic: z.boolean().optional(),
  /** True for S3's `null` version, which was written while versioning was suspended. */
  isNull: z.boolean().optional(),
  /** The object's checksum. Its value is '' while an upload is unfinished. */
  checksum: checksum.optional(),
  /** The id of the multipart upload that created this version. */
  upload: z.string().optional(),
  /** The sizes of the parts, as runs of `[size, count]`. */
  partSizes: z.array(z.tuple([z.int(), z.int()])).optional(),
  partChecksums: z.array(z.string()).optional(),
});
export type Attributes = z.infer<typeof schema>;

/** Returns a version's attributes as first written, without later changes of its tags or ACL. */
export function attributesOf(store: ObjectStore, { version }: Pick<ObjectInfo, 'version'>): Attributes {
  return schema.safeParse(store.detailsOf(version)?.attributes ?? {}).data ?? {};
}

export function amended<Field extends 'tags' | 'isPublic'>(
  store: ObjectStore,
  object: ObjectInfo,
  field: Field,
): Attributes[Field] {
  const version = store.currentVersion(`${AMENDMENTS}${object.version}/${field}`) ?? object.version;
  return attributesOf(store, { version })[field];
}

export async function amend<Field extends 'tags' | 'isPublic'>(
  store: ObjectStore,
  object: ObjectInfo,
  field: Field,
  value: Attributes[Field],
): Promise<void> {
  await store.put(`${AMENDMENTS}${object.version}/${field}`, [], { attributes: () => ({ [field]: value }) });
}

/**
 * Returns the offset, length and checksum of each part of an object. An object without a recorded layout is one part.
 */
export function partsOf(
  { partSizes, partChecksums }: Attributes,
  size: number,
): { readonly offset: number; readonly length: number; readonly checksum: string | undefined }[] {
  let end = 0;
  return (partSizes ?? [[size, 1]])
    .flatMap(([length, count]) => Array.from({ length: count }, () => length))
    .map((length, index) => {
      end += length;
      return { offset: end - length, length, checksum: partChecksums?.[index] };
    });
}
