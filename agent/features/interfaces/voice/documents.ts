/** What the voice commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { contract as alerts } from '#agent/features/monitoring/alerts/contract.ts';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { documentOf, flag, text } from '#agent/platform/documents/shared.ts';
import { userSettings } from './common/settings.ts';
import { privacy } from './contract.ts';

export const documents = {
  'voice-turn': documentOf('voice-turn', {
    transcript: text.nullable().describe('empty if the speech was unclear; null if nothing was spoken'),
    confidence: z.number().nullable().describe('from 0 to 1'),
    recognizedBy: text.nullable(),
    kind: z
      .enum(['answer', 'question', 'not-understood', 'refusal', 'error', 'notice', 'warning', 'critical'])
      .nullable(),
    answer: text.nullable(),
    plan: text.nullable().describe('the id that `robonet do` gives the same request'),
    choices: z.array(text).describe('the open question offers these'),
    challenge: z.array(text).describe('the words that must still be said to confirm'),
  }).describe('`voice ask`, `listen` and `switch`, one line for each turn'),
  'voice-state': documentOf('voice-state', {
    state: z.enum(['microphone-on', 'microphone-off', 'listening', 'speaking', 'silent', 'paused', 'offering']),
    item: text.nullable().describe('the menu item that is offered'),
  }).describe('`voice listen` and `switch`, one line for each change'),
  'voice-settings': documentOf('voice-settings', { user: text, ...userSettings.shape }).describe(
    '`voice settings`, `voice phrase`',
  ),
  'voice-audit': documentOf('voice-audit', privacy.shape).describe('`voice audit`'),
  'voice-setup': documentOf('voice-setup', {
    installed: z.array(text).describe('packages'),
    checks: z.array(z.strictObject({ name: text, ok: flag, detail: text })),
  }).describe('`voice setup`'),
} as const;

export const outputs = defineOutputs({
  'voice.claim-alert': z.strictObject({ claim: text, alert: alerts.api['alerts.watch'].output }).nullable(),
});
