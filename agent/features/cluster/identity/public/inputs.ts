/** The inputs that a method and its declared change share. */
import * as z from 'zod';
import { nodeReference } from '#agent/platform/contract/inputs.ts';

export const barInput = z.strictObject({ node: nodeReference, reason: z.string().min(1).max(160) });

export const unbarInput = z.strictObject({ node: nodeReference });

export const forgetNextKeyInput = z.strictObject({
  digest: z.string().regex(/^[0-9a-f]{64}$/),
  how: z.enum(['escrowed', 'exported']),
  place: z.string().min(1).max(200),
});
