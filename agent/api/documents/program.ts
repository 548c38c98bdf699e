/** Documents about this node and the program itself. */
import * as z from 'zod';
import { count, documentOf, flag, name, text } from '#agent/platform/documents/shared.ts';

const release = z.strictObject({ version: text, build: text });
export const programDocuments = {
  blink: documentOf('blink', { name: text, signs: text.describe('what there is to see') }).describe('`blink NODE`'),
  'update-everywhere': documentOf('update-everywhere', {
    release,
    nodes: z.array(name).describe('they run it now, updated in this order'),
    skipped: z.array(z.strictObject({ name, why: text })),
  }).describe('`update --everywhere`'),
  update: documentOf('update', {
    from: release,
    to: release,
    changed: flag.describe('false: it was in use already'),
    signed: text.nullable().describe('what the signer wrote beside the signature'),
    neighbours: z.array(name).describe('who had it, where it was fetched'),
  }).describe('`update`'),
  seed: documentOf('seed', {
    state: z.enum(['followed', 'bad', 'missing']),
    reason: text.nullable().optional().describe('why not'),
    steps: z.array(text),
  }).describe('`seed check`, `seed apply`'),
  service: documentOf('service', {
    action: text,
    steps: z.array(text).optional(),
    running: flag.optional(),
    changed: flag.optional(),
  }).describe('`agent install`, `uninstall`, `start`, `stop`; `colonize on`, `off`'),
  colonize: documentOf('colonize', {
    nodes: z.array(name).describe('members that are online and have the role'),
    here: z.enum(['on', 'off', 'failing']).describe('`failing`: switched on, and its service does not run'),
    options: text.nullable().describe('what `provision --watch` is given here'),
    reports: z.array(text).describe('the last things that it said here, oldest first'),
  }).describe('`colonize`'),
  'dry-run': documentOf('dry-run', { would: z.array(text) }).describe('every verb with `--dry-run`'),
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
  version: documentOf('version', { version: text, build: text, packaged: flag, node: text, arch: text, platform: text }).describe('`version`'),
  error: documentOf('error', {
    error: z.strictObject({
      code: text.describe('ERRORS.md'),
      message: text,
      effect: text.describe('what was left unchanged, or done'),
      next: text.describe('what to do'),
      retry: z.enum(['never', 'later', 'now']),
      exit: count.describe('exit code of the program'),
    }),
  }).describe('every verb that fails'),
} as const;
