/** What the onboarding feature offers to clients and other features. */
import * as z from 'zod';
import { REPORT_CHARACTERS_MAX } from '#agent/lib/onboarding/limits.ts';
import { SUBJECTS } from './reports/report.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';

export const contract = {
  api: {
    report: {
      summary: 'Report a failed card or update to all members.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ about: z.enum(SUBJECTS), text: z.string().min(1).max(REPORT_CHARACTERS_MAX) }),
      output: z.custom<{ readonly heard: number }>(),
    },
    blink: {
      summary: 'Flash the LED of a node.',
      role: 'user',
      risk: 'write',
      input: z.strictObject({ node: nodeReference }),
      output: z.custom<{ readonly name: string; readonly signs: string }>(),
    },
  },
  events: {
    CARD_FAILED:
      'writing a card failed: the image is truncated or altered, or the card is too small or was removed. The event says which; write the card again',
    CARD_SILENT:
      'a card was written but its board has not appeared: the card is unused, in an unsupported machine or badly written, or the board has no network',
    UPDATE_REFUSED:
      'a node refused a release that is for another architecture, truncated or altered; nothing was changed',
    COLONIZE_BEGAN: 'this node watches the LAN and provisions the new machines that its policy allows',
    COLONIZE_ENDED: 'this node no longer provisions new machines: the role was disabled or its service exited',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    onboarding: typeof contract;
  }
}
