import * as z from 'zod';
import { REMEDY_EFFECTS, REMEDY_ROLES } from '#core/errors/remedy.ts';

/** A remedy, as nodes exchange it and as `--json` prints it. */
export const remedySchema = z.object({
  command: z.string(),
  method: z.string().nullable().describe('the API method; null if only the command can do it'),
  input: z.record(z.string(), z.unknown()),
  effect: z.enum(REMEDY_EFFECTS).describe('`discards` may give up a node, a definition or data'),
  role: z.enum(REMEDY_ROLES).describe("who may run it; with `admin-key`, access to a node's socket is not enough"),
  node: z.string().nullable().describe('where it must run; null for anywhere'),
  assumesOff: z.array(z.string()).readonly().describe('nodes that must first be switched off, or be lost'),
  page: z
    .object({ title: z.string(), panel: z.string(), item: z.string().optional(), section: z.string().optional() })
    .optional()
    .describe('the part of the web page that corresponds to the command'),
});

/** The `inTerminal` field of a problem or an error. */
export const terminalPassages = z
  .array(z.string())
  .readonly()
  .optional()
  .describe('the passages of `next` that only a terminal can follow');

/** The `remedies` field of an error. */
export const errorRemedies = z.array(remedySchema).readonly().optional().describe('the commands in `next`, as data');
