/** The form in which the settings of a bucket are stored. */
import * as z from 'zod';

export const tagList = z.array(z.tuple([z.string(), z.string()]));

const texts = z.array(z.string());
const corsRule = z.object({
  id: z.string().optional(),
  origins: texts,
  methods: texts,
  headers: texts,
  exposed: texts,
  maxAge: z.int().optional(),
});
export type CorsRule = z.infer<typeof corsRule>;

const expiryRule = z.object({
  id: z.string(),
  isEnabled: z.boolean(),
  prefix: z.string(),
  tags: tagList,
  largerThan: z.int().optional(),
  smallerThan: z.int().optional(),
  days: z.int().min(1).optional(),
  removesMarkers: z.boolean().optional(),
  noncurrentDays: z.int().min(1).optional(),
  noncurrentKept: z.int().optional(),
  uploadDays: z.int().min(1).optional(),
});
export type ExpiryRule = z.infer<typeof expiryRule>;

export const settingsSchema = z
  .object({
    versioning: z.enum(['Enabled', 'Suspended']),
    isPublic: z.boolean(),
    tags: tagList,
    cors: z.array(corsRule),
    expiry: z.array(expiryRule),
  })
  .partial();
/** The bucket settings that a restore brings back. Public access is left out, because a restore must not grant it. */
export const keptSettings = settingsSchema.omit({ isPublic: true });
export type Settings = z.infer<typeof settingsSchema>;
