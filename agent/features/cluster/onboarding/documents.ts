/** What the onboarding commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { documentOf, flag, name, text } from '#agent/platform/documents/shared.ts';
import { command, pending, request } from '#agent/platform/documents/waiting.ts';
import { roleView } from './public/assignment.ts';
import { pcView } from './public/pcs.ts';
import { contract } from './contract.ts';

export const documents = {
  requests: documentOf('requests', {
    requests: z.array(request).describe('machines'),
    approvals: z.array(command).describe('commands that are awaiting approval or running'),
    denials: z.array(command).optional().describe('your commands that were denied within the last day'),
    pending: z.array(pending).describe('discovered boards that have not yet requested to join'),
    cards: z
      .array(
        z.strictObject({
          tokenId: text,
          name: text.nullable(),
          text: text.describe('the machine it was written for, and why it may not have appeared'),
        }),
      )
      .describe('cards with an unused invitation whose boards have not been seen'),
    pcs: z.array(pcView).optional().describe('PCs that have started from the network'),
  }).describe('`requests`'),
  reported: documentOf('reported', contract.api.report.output.shape).describe('`invite failed`'),
  blink: documentOf('blink', contract.api.blink.output.shape).describe('`blink NODE`'),
  seed: documentOf('seed', {
    state: z.enum(['followed', 'bad', 'missing']),
    reason: text.nullable().optional().describe('why the seed is invalid'),
    steps: z.array(text),
    warnings: z.array(text).describe('suspicious lines, and failed steps that joining does not need'),
  }).describe('`seed check`, `seed apply`'),
  service: documentOf('service', {
    action: text,
    steps: z.array(text).optional(),
    kept: z.array(text).optional().describe('after a purge: folders with data that it has left'),
    running: flag.optional(),
    changed: flag.optional(),
    role: roleView.optional().describe('after `colonize on`'),
  }).describe('`agent install`, `uninstall`, `start`, `stop`; `colonize on`, `off`, `confirm`, `install`'),
  colonize: documentOf('colonize', {
    nodes: z.array(name).describe('members that are online and have the role'),
    here: z.enum(['on', 'off', 'failing']).describe('`failing`: enabled, but its service is not running'),
    options: text.nullable().describe('the options of `provision --watch` on this node'),
    reports: z.array(text).describe('its latest log lines, oldest first'),
    role: roleView.optional().describe('the role that moves between nodes'),
  }).describe('`colonize`'),
} as const;
