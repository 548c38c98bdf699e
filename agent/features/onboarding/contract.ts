/** What the onboarding feature offers to clients and other features. */
import * as z from 'zod';
import { REPORT_CHARACTERS_MAX } from '#agent/features/onboarding/reports/limits.ts';
import { SUBJECTS } from '#agent/features/onboarding/reports/report.ts';
import type { Contract } from '#agent/platform/contract.ts';
import { nodeReference } from '#agent/platform/inputs.ts';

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
    CARD_FAILED: 'a card was not made: its image is cut or altered, or the card is too small or went away; the event says which. Write it again',
    CARD_SILENT: 'a card was made and its board is not heard of: it lies on a shelf, is in another kind of machine, is badly written, or has no network',
    UPDATE_REFUSED: 'a node was given a release that is for another processor, cut short or altered; nothing was changed',
    COLONIZE_BEGAN: 'this node watches the LAN and takes in new machines, as far as its policy goes',
    COLONIZE_ENDED: 'this node takes in no machines any more: the role was switched off, or its service has ended',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    onboarding: typeof contract;
  }
}
