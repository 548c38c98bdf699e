/** What the approvals commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { defineOutputs, requested } from '#agent/platform/documents/outputs.ts';
import { count, documentOf, fieldsOf, flag, text } from '#agent/platform/documents/shared.ts';
import { command, risk } from '#agent/platform/documents/waiting.ts';
import { operator } from './contract.ts';

export const documents = {
  operators: documentOf('operators', { operators: z.array(operator) }).describe('`operator list`'),
  'operator-key': documentOf('operator-key', {
    path: text.describe('of the private key'),
    key: text.describe('the public key'),
  }).describe('`operator key`'),
  'operator-added': documentOf('operator-added', { operator }).describe('`operator add`'),
  'operator-revoked': documentOf('operator-revoked', { operator, dependants: dependantsMethod.output }).describe(
    '`operator revoke`',
  ),
  contexts: documentOf('contexts', {
    current: text,
    contexts: z.array(z.strictObject({ name: text, meshId: text, members: z.array(text) })),
  }).describe('`context list`'),
  context: documentOf('context', { action: z.enum(['add', 'use', 'remove']), name: text }).describe(
    '`context add`, `context use`, `context remove`',
  ),
  answered: documentOf('answered', { approves: flag, command }).describe(
    '`approve REQUEST`, `deny REQUEST`, `requests cancel`',
  ),
  drill: documentOf('drill', { command }).describe('`drill`'),
  policy: documentOf('policy', {
    admission: z.enum(['closed', 'approve', 'token', 'open']),
    rights: z.enum(['admission', 'strict']),
    voters: count.describe('voters that may approve'),
    decisions: count.describe('voters needed to commit a log entry'),
    admins: count.optional().describe('admin signatures needed for manual approval'),
    commands: z.array(
      z.strictObject({
        name: text,
        risk,
        what: text,
        needed: count.nullable().describe('approvals needed; null if the mesh has too few voters'),
        set: flag.describe('true if set explicitly for the command or its class'),
        person: flag.describe('one approval must be manual'),
      }),
    ),
  }).describe('`policy`'),
  'policy-set': documentOf('policy-set', {
    what: z.enum(['quorum', 'admission']),
    command: text.optional(),
    quorum: count.nullable().optional().describe('null: the default quorum'),
    admission: text.optional(),
  }).describe('`policy quorum`, `policy admission`'),
  audit: documentOf('audit', {
    mesh: z.strictObject({ id: text, name: text }),
    entries: count.describe('log entries, all verified'),
    head: text.describe('digest of the last entry; equal digests mean equal logs'),
    commands: z.array(command).describe('oldest first'),
  }).describe('`audit`'),
} as const;

export const outputs = defineOutputs({
  'approvals.preview': z.strictObject({
    what: text,
    needed: count.describe('approvals needed'),
    voters: count,
    needsPerson: flag.describe('an admin must sign it, or a person must approve it on another voter'),
    admins: count.optional().describe('how many admins must sign, if more than one'),
    waitingFor: text.nullable().describe('what it would wait for after approval'),
  }),
  'approvals.add-operator': requested(z.unknown()),
  'approvals.revoke-operator': requested(z.unknown()),
  drill: requested(z.null()),
  'set-admission': requested(z.null()),
  'set-quorum': requested(z.null()),
  'approvals.denials': z.array(command),
  answer: command,
  policy: fieldsOf(documents.policy),
  request: command,
});
