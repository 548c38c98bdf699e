/** The record of an image in the key-value store. Pure. */
import * as z from 'zod';

/** The key prefix of image records. The image's digest follows it. */
export const IMAGE_KEYS = 'trusted/images/';

export const imageRecord = z.object({
  /** The image's full name. Empty for a bundle of files. */
  name: z.string(),
  tags: z.array(z.string()),
  architectures: z.array(z.string()),
  bytes: z.number(),
  isPushed: z.boolean(),
  /** For each tag that was pushed without an admin's key, who pushed it. */
  pushers: z.record(z.string(), z.string()).optional(),
  /**
   * Set for an image that was copied from Docker. For each name that it had there, the digest that the name had in the
   * mesh at that time, or '' for none.
   */
  copiedAs: z.record(z.string(), z.string()).optional(),
  /** When the image was last used, in milliseconds since the epoch, accurate to a day. */
  usedAt: z.number(),
});
export type ImageRecord = z.infer<typeof imageRecord>;
