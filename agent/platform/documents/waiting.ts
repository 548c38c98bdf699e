/** Who and what waits: machines that want in, and commands that take approval. */
import * as z from 'zod';
import { capabilities } from './node.ts';
import { aid, count, fingerprint, flag, text, wall } from './shared.ts';

/** A machine that wants to be let in. */
export const request = z.strictObject({
  fingerprint,
  aid,
  name: text.describe('what the machine calls itself'),
  address: text,
  since: wall,
  expiresAt: wall,
  capabilities: capabilities.nullable(),
});

const named = z.strictObject({ aid, name: text.describe('name in the mesh, now or before; a fingerprint for who never had one') });
const phase = z
  .enum(['open', 'certified', 'vetoed', 'expired', 'done', 'stopped'])
  .describe('waits; approved, machines take their turns; denied; not approved in time; done; ended without being done everywhere');

/** What a command can do. */
export const risk = z
  .enum(['none', 'service', 'membership', 'policy', 'irreversible'])
  .describe('class of the command: what goes wrong when it was the wrong one');

/** A command that takes approval. */
export const command = z.strictObject({
  id: text.describe('32 hexadecimal digits; the first eight are enough to name it'),
  operation: text.describe('`member-remove`, `reboot`, …: `robonet policy` lists them'),
  what: text.describe('the whole of it in words'),
  risk,
  targets: z.array(named).describe('in the order of their turns'),
  members: count.describe('members of the mesh: what the targets are a part of'),
  by: named.describe('the node at which it was asked'),
  reason: text,
  phase,
  since: wall,
  expiresAt: wall.describe('approvals that come later do not count'),
  needed: count.describe('approvals that it takes'),
  given: count.describe('approvals so far; the node that asks is one where it votes'),
  voters: count,
  decisions: z.array(z.strictObject({ ...named.shape, approves: flag, person: flag.describe("a person there; else the node's own check"), why: text })),
  outcomes: z.array(z.strictObject({ ...named.shape, result: z.enum(['done', 'failed', 'refused']), why: text })).describe('of machines that had their turn'),
  entries: z.strictObject({ request: count, decision: count.nullable() }).describe("places in the mesh's log"),
  operators: z.array(text).describe('the operators who signed it'),
  cancelledBy: text.nullable().describe('the operator or node that cancelled it'),
  waitingFor: text.nullable().describe('what holds up the next step of an approved command'),
  asksHere: z.array(text).nullable().describe('why a person has to decide at this very node; null where none is waited for'),
});

/** A board that has not asked yet. */
export const pending = z.strictObject({
  fingerprint,
  name: text.describe('what the board calls itself'),
  address: text,
  reason: text.nullable().describe('why it is not a member: "seed error, line 7: …"'),
  model: text.nullable(),
  memoryBytes: count.nullable(),
  mac: text.nullable(),
});
