/** The inputs that an admission method and its declared change share. */
import * as z from 'zod';
import { HOUR } from '#core/time/time.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';

export const fingerprint = z.string().min(16).max(40);

export const inviteInput = z.strictObject({
  role: z.enum(['member', 'voter', 'observer']).default('member'),
  uses: z.int().min(1).max(ADMISSION_LIMITS.tokenUsesMax).default(1),
  expiresInMs: z.int().min(ADMISSION_LIMITS.invitationMsMin).max(ADMISSION_LIMITS.invitationMsMax).default(HOUR),
  label: z.string().max(253).nullable().default(null),
  remote: z.boolean().optional().describe('its users are remote devices; it admits nobody until `request` is approved'),
  unattended: z.boolean().optional(),
});

export const revokeInvitationInput = z.strictObject({ tokenId: z.string().min(1).max(64) });

export const denyInput = z.strictObject({ fingerprint, reason: z.string().max(200).default('denied by an operator') });
