/** What the approvals commands print with `--json`. */
import * as z from 'zod';
import { count, documentOf, flag, text } from '#agent/platform/documents/shared.ts';
import { command, risk } from '#agent/platform/documents/waiting.ts';

const operator = z.strictObject({ name: text, role: z.enum(['admin', 'user', 'viewer']), key: text.describe('the public key') });

export const documents = {
  operators: documentOf('operators', { operators: z.array(operator) }).describe('`operator list`'),
  'operator-key': documentOf('operator-key', { path: text.describe('of the private key'), key: text.describe('the public key') }).describe('`operator key`'),
  'operator-added': documentOf('operator-added', { operator }).describe('`operator add`'),
  'operator-revoked': documentOf('operator-revoked', { operator }).describe('`operator revoke`'),
  contexts: documentOf('contexts', { current: text, contexts: z.array(z.strictObject({ name: text, meshId: text, members: z.array(text) })) }).describe(
    '`context list`',
  ),
  context: documentOf('context', { action: z.enum(['add', 'use', 'remove']), name: text }).describe('`context add`, `context use`, `context remove`'),
  answered: documentOf('answered', { approves: flag, command }).describe('`approve REQUEST`, `deny REQUEST`, `requests cancel`'),
  drill: documentOf('drill', { command }).describe('`drill`'),
  policy: documentOf('policy', {
    admission: z.enum(['closed', 'approve', 'token', 'open']),
    rights: z.enum(['admission', 'strict']),
    voters: count.describe('voters that have a say'),
    decisions: count.describe('voters that must agree before anything is decided'),
    admins: count.optional().describe('admins who must sign a command that needs a person'),
    commands: z.array(
      z.strictObject({
        name: text,
        risk,
        what: text,
        needed: count.nullable().describe('approvals that it takes; null where the mesh has too few voters for it'),
        set: flag.describe('somebody has set that, for it or for its class'),
        person: flag.describe("a person's is among them"),
      }),
    ),
  }).describe('`policy`'),
  'policy-set': documentOf('policy-set', {
    what: z.enum(['quorum', 'admission']),
    command: text.optional(),
    quorum: count.nullable().optional().describe('null: as many as the mesh asks for by itself'),
    admission: text.optional(),
  }).describe('`policy quorum`, `policy admission`'),
  audit: documentOf('audit', {
    mesh: z.strictObject({ id: text, name: text }),
    entries: count.describe('of the log, all verified'),
    head: text.describe('digest of the last one: who has the same has the same log'),
    commands: z.array(command).describe('in the order in which they were asked'),
  }).describe('`audit`'),
} as const;
