/** The record of an image in the replicated store. Pure. */
import * as z from 'zod';
import { tagsFor } from './reference.ts';

/** Followed by the digest. */
export const IMAGE_KEYS = 'trusted/images/';

export const imageRecord = z.object({
  /** Empty for a bundle of files. */
  name: z.string(),
  tags: z.array(z.string()),
  architectures: z.array(z.string()),
  bytes: z.number(),
  isPushed: z.boolean(),
  /** By tag, who pushed it without an admin's key. */
  pushers: z.record(z.string(), z.string()).optional(),
  /** Accurate to a day. */
  usedAt: z.number(),
});
export type ImageRecord = z.infer<typeof imageRecord>;

/** Why an approver should doubt that `digest` is what the name `image` suggests. `read` takes a full key. */
export function doubtAbout(image: string, digest: string, read: (key: string) => unknown): string | undefined {
  const record = imageRecord.safeParse(read(`images/${IMAGE_KEYS}${digest}`)).data;
  if (record === undefined) return 'the mesh does not have yet';
  const { name, tags, pushers = {} } = record;
  const tag = tagsFor(image).find((each) => each === name || tags.includes(each));
  if (tag === undefined) return `is stored as ${name}`;
  return pushers[tag] && `${pushers[tag]} pushed without an admin's key`;
}
