/**
 * Parses the output of `robonet … --json`, as far as the provisioner needs it. Unused fields are ignored, so that newer
 * agents work too.
 */
import * as z from 'zod';
import type { CommandResult } from '#provisioner/ssh/session.ts';
import { jsonOf } from '#core/bytes/json.ts';

const errorSchema = z.object({
  type: z.literal('error'),
  error: z.object({
    code: z.string(),
    message: z.string(),
    next: z.string().nullable().default(null),
    retry: z.enum(['never', 'later', 'now']).nullable().default(null),
  }),
});

export const statusSchema = z.object({
  overview: z.object({ services: z.number().optional() }).optional(),
  state: z.string(),
  stateReason: z.string().nullish(),
  self: z.object({ fingerprint: z.string(), name: z.string(), aid: z.string(), address: z.string().nullish() }),
  mesh: z.object({ version: z.number().optional(), id: z.string(), name: z.string() }).nullable(),
});
export type AgentStatus = z.infer<typeof statusSchema>;

export const invitationSchema = z.object({
  token: z.string().startsWith('rnj1.'),
  tokenId: z.string(),
  meshId: z.string(),
  meshName: z.string(),
});
export type AgentInvitation = z.infer<typeof invitationSchema>;

export const nodesSchema = z.object({
  nodes: z.array(
    z.object({
      fingerprint: z.string(),
      name: z.string(),
      aid: z.string(),
      address: z.string().nullish(),
      self: z.boolean(),
      liveness: z.string(),
      capabilities: z.object({ arch: z.string(), macs: z.array(z.string()).optional() }).nullish(),
    }),
  ),
});

/** The result of an agent command: its parsed output, or the error that the agent reported. */
export type Reply<Value> =
  | { readonly kind: 'reply'; readonly value: Value }
  | {
      readonly kind: 'refused';
      readonly code: string | null;
      readonly message: string;
      readonly next: string | null;
      readonly retry: 'never' | 'later' | 'now' | null;
    };

/**
 * Parses the result of a `robonet … --json` command. A non-zero exit code alone is not an error, because `status` exits
 * 1 for a node with problems.
 */
export function readReply<Value>(result: CommandResult, schema: z.ZodType<Value>): Reply<Value> {
  const document = jsonOf(result.stdout) ?? jsonOf(result.stdout.trim().split('\n').at(-1));
  const error = errorSchema.safeParse(document);
  if (error.success) return { kind: 'refused', ...error.data.error };
  const parsed = schema.safeParse(document);
  if (parsed.success) return { kind: 'reply', value: parsed.data };
  const said = (result.stderr.trim() || result.stdout.trim()).split('\n').slice(0, 3).join(' / ').slice(0, 400);
  return {
    kind: 'refused',
    code: null,
    message: said === '' ? `no answer (exit code ${result.exitCode ?? result.signal ?? 'unknown'})` : said,
    next: null,
    retry: null,
  };
}
