/** What the voters commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs, namedIdentity, requested } from '#agent/platform/documents/outputs.ts';
import { aid, count, documentOf, fieldsOf, fingerprint, name, text, wall } from '#agent/platform/documents/shared.ts';

export const documents = {
  voters: documentOf('voters', {
    quorum: count,
    term: count,
    leader: name.nullable(),
    margin: z.int().describe('how many more voters may fail; negative without a quorum'),
    voters: z.array(
      z.strictObject({ aid, fingerprint, name, leader: z.boolean(), witness: z.boolean(), liveness: z.string() }),
    ),
  }).describe('`voters`'),
  'quorum-repair': documentOf('quorum-repair', {
    id: text.describe('plan ID, for `--confirm`'),
    why: text,
    heir: name.describe('this node: the only voter afterwards'),
    lost: z.array(name).describe('voters that cannot be reached'),
    survivors: z
      .array(z.strictObject({ name, voter: z.boolean(), entries: count, term: count }))
      .describe('newest log first'),
    silent: z.array(name).describe('other members that did not answer'),
    entries: count.describe('log entries that are kept'),
    undecided: count.describe('kept entries not known to be committed'),
    stopped: z.array(text).describe('commands that are waiting or running'),
    repair: text.nullable().describe('its ID in `audit`; null in a plan'),
  }).describe('`voters repair`'),
  'log-followed': documentOf('log-followed', {
    id: text.describe('plan ID, for `--confirm`'),
    from: name,
    repair: z
      .strictObject({ id: text, heir: text, at: wall, reason: text })
      .nullable()
      .describe('the latest repair in that log'),
    voters: z.array(text),
    entries: count,
    differences: z.array(text),
    hasQuorum: z.boolean().describe('the previous voters are still reachable'),
    done: z.boolean().describe('false in a plan'),
    nodes: z.array(name).optional().describe('those that follow, unless it is this node'),
  }).describe('`voters follow`'),
  'voter-added': documentOf('voter-added', { node: z.strictObject({ aid, fingerprint, name }) }).describe(
    '`voters add`',
  ),
  'voter-removed': documentOf('voter-removed', { node: z.strictObject({ aid, fingerprint, name }) }).describe(
    '`voters remove`',
  ),
} as const;

export const outputs = defineOutputs({
  'add-voter': requested(namedIdentity),
  'remove-voter': requested(namedIdentity),
  'repair-quorum': fieldsOf(documents['quorum-repair']),
  'follow-log': fieldsOf(documents['log-followed']),
  'voters.plan-rejoin': z.strictObject({
    leader: aid,
    followers: z.array(z.strictObject({ aid, name, plan: fieldsOf(documents['log-followed']), challenge: text })),
    failures: z.array(text),
  }),
});
