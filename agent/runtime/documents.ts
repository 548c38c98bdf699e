/** What the general commands print with `--json`. */
import { errorRemedies } from '#agent/platform/health/remedy-schema.ts';
import * as z from 'zod';
import { count, documentOf, flag, text } from '#agent/platform/documents/shared.ts';

export const documents = {
  'dry-run': documentOf('dry-run', {
    would: z.array(text).describe('empty if there is nothing to do'),
    warnings: z.array(text).optional().describe('what would stop or be left out, and what you must know first'),
    losses: z
      .array(z.strictObject({ id: text, text }))
      .optional()
      .describe('data that may exist nowhere else'),
    id: text.optional().describe('of the plan, if the command takes it with `--confirm`'),
  }).describe('any command with `--dry-run`'),
  codes: documentOf('codes', { codes: z.array(z.strictObject({ code: text, title: text })) }).describe('`explain`'),
  explanation: documentOf('explanation', {
    code: text,
    kind: z.enum(['fault', 'refusal', 'event']),
    title: text,
    why: text.optional(),
    effect: text.optional(),
    next: text.optional(),
    retry: z.enum(['never', 'later', 'now']).optional(),
    exit: count.optional(),
  }).describe('`explain CODE`'),
  version: documentOf('version', {
    version: text,
    build: text,
    packaged: flag,
    meshVersion: z.int().describe('the highest mesh version it supports'),
    node: text,
    arch: text,
    platform: text,
  }).describe('`version`'),
  error: documentOf('error', {
    error: z.strictObject({
      code: text.describe('a code of [errors.md](errors.md)'),
      message: text,
      effect: text.describe('what was left unchanged, or done'),
      next: text.describe('suggested next step'),
      remedies: errorRemedies,
      retry: z.enum(['never', 'later', 'now']),
      exit: count.describe('exit code of the program'),
      losses: z
        .array(z.strictObject({ id: text, text }))
        .optional()
        .describe('what the refused call would lose; `acceptLosses` takes the ids'),
    }),
  }).describe('any command that fails'),
} as const;
