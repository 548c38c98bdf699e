/** Input schemas that several contracts share. */
import * as z from 'zod';
import { parseHostPort } from '#core/terminal/address.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';

export const nothing = z.strictObject({});
export const nodeReference = z.string().min(1).max(80);
export const address = z
  .string()
  .refine((text) => parseHostPort(text).kind === 'value', { error: 'expected HOST or HOST:PORT' });
export const requestNumber = z.string().min(1).max(32);
export const approvalReason = z.string().max(APPROVAL_LIMITS.reasonBytesMax);
export const acceptLosses = z
  .array(z.string().min(1).max(1_024))
  .max(1_000)
  .optional()
  .describe('the ids of the losses that the caller accepts, from `approvals.losses` or from a refusal');
export const skipRemote = z.boolean().optional().describe('ask no remote device, and use what is known of it');

export const releaseAddress = z
  .url({ protocol: /^https?$/, error: 'expected the http or https address of a release folder' })
  .max(500)
  .regex(/^[^@?#]*$/, { error: 'every member can read the address, so it takes no password or query' });
