/** JSON output schemas for machines that wait to join, and for commands that wait for approval. */
import * as z from 'zod';
import { capabilities } from './node.ts';
import { aid, count, fingerprint, flag, text, wall } from './shared.ts';

/** A waiting machine's request to join the mesh. */
export const request = z.strictObject({
  fingerprint,
  aid,
  name: text.describe("the machine's self-reported name"),
  address: text,
  since: wall,
  expiresAt: wall,
  capabilities: capabilities.nullable(),
});

const named = z.strictObject({
  aid,
  name: text.describe('current or former name in the mesh; a fingerprint if it never had one'),
});
const phase = z
  .enum(['open', 'certified', 'vetoed', 'expired', 'done', 'stopped'])
  .describe(
    'in order: awaiting approval; approved and rolling out; denied; not approved in time; done; not completed on every node',
  );

/** The risk class of a command. */
export const risk = z
  .enum(['none', 'service', 'membership', 'policy', 'irreversible'])
  .describe("the command's risk class");

/** A command that needs approval, with the state of its approval and rollout. */
export const command = z.strictObject({
  id: text.describe('32 hexadecimal digits; the first eight identify it'),
  operation: text.describe('`member-remove`, `reboot`, …: `robonet policy` lists them'),
  what: text.describe('a description of the command'),
  summary: text.optional().describe('what it asks for, as one plain phrase'),
  grants: z.array(text).optional().describe('what an approval covers besides `summary`, unless it has `effects`'),
  isPermission: z
    .boolean()
    .optional()
    .describe("it only allows the requester's command to go on, so `done` does not mean that the command ran"),
  denial: z.strictObject({ by: text, reason: text }).optional().describe('for a day after a person has denied it'),
  effects: z
    .array(
      z.strictObject({
        danger: text.describe('`unexplained`, `access`, `loss` or `change`'),
        text,
        publicText: text.optional().describe('without the arguments of commands'),
        hasAppValues: flag.optional().describe('`text` has variables or arguments of an app'),
        isDetail: flag.optional(),
      }),
    )
    .optional()
    .describe('the parts of `what`, most dangerous first, while a change of stored settings or data waits'),
  risk: text.describe('its risk class: `none`, `service`, `membership`, `policy` or `irreversible`'),
  targets: z.array(named).describe('in rollout order'),
  members: count.describe('total number of members in the mesh'),
  by: named.describe('the requesting node'),
  requester: text.optional().describe('the operator or device that asked, as that node states it'),
  reason: text,
  phase,
  since: wall,
  expiresAt: wall.describe('deadline for approvals'),
  needed: count.describe('approvals needed'),
  given: count.describe('approvals so far; the requesting node counts if it is a voter'),
  voters: count,
  decisions: z.array(
    z.strictObject({
      ...named.shape,
      approves: flag,
      person: flag.describe('true if manual, false if automatic'),
      why: text,
    }),
  ),
  outcomes: z
    .array(z.strictObject({ ...named.shape, result: z.enum(['done', 'failed', 'refused']), why: text }))
    .describe('results of the nodes that have run their step'),
  entries: z.strictObject({ request: count, decision: count.nullable() }).describe('indexes in the mesh log'),
  operators: z.array(text).describe('the operators who signed it'),
  cancelledBy: text.nullable().describe('the operator or node that cancelled it'),
  waitingFor: text.nullable().describe('what holds up the next step of an approved command'),
  asksHere: z.array(text).nullable().describe('why manual approval is needed on this node; null if it is not'),
});

/** A discovered machine that has not requested to join yet. */
export const pending = z.strictObject({
  fingerprint,
  name: text.describe("the board's self-reported name"),
  address: text,
  reason: text.nullable().describe('why it is not a member: "seed error, line 7: …"'),
  model: text.nullable(),
  memoryBytes: count.nullable(),
  mac: text.nullable(),
});
