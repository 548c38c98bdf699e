/** The record of an image in the replicated store. Pure. */
import * as z from 'zod';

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
