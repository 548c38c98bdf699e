import * as z from 'zod';
import { READERS_MAX, SECRET_BYTES_MAX } from './limits.ts';

export const key = z.base64url().length(43);
export const reader = z.object({ aid: z.string().max(64), key });

export const envelope = z.object({
  ephemeralKey: key,
  ciphertext: z.base64url().max(2 * SECRET_BYTES_MAX),
  readers: z
    .array(reader.extend({ wrappedKey: z.base64url().max(100) }))
    .min(1)
    .max(READERS_MAX),
});
export type Envelope = z.infer<typeof envelope>;
export type Reader = z.infer<typeof reader>;
