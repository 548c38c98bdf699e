/** What the onboarding commands print with `--json`. */
import * as z from 'zod';
import { count, documentOf, flag, name, text } from '#agent/platform/documents/shared.ts';

export const documents = {
  reported: documentOf('reported', { heard: count.describe('nodes that have it as an event, this one among them') }).describe('`invite failed`'),
  blink: documentOf('blink', { name: text, signs: text.describe('what there is to see') }).describe('`blink NODE`'),
  seed: documentOf('seed', {
    state: z.enum(['followed', 'bad', 'missing']),
    reason: text.nullable().optional().describe('why not'),
    steps: z.array(text),
    warnings: z.array(text).describe('doubtful lines, and failed steps that joining does not need'),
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
} as const;
