/** JSON output schemas for the mesh as a whole, and for its former nodes. */
import * as z from 'zod';
import { aid, count, fingerprint, name, text, wall } from './shared.ts';

/** A banned identity, which may never rejoin the mesh. */
export const barred = z.strictObject({
  aid,
  fingerprint,
  name,
  cause: z.enum(['equivocation', 'owner']),
  reason: text,
  evidence: text.nullable().describe('digest of the proof of equivocation'),
  hardware: text.nullable().describe('`otp` or `tpm` if the hardware is also banned'),
  at: wall,
});

export const mesh = z.strictObject({
  id: text.describe('64 hexadecimal digits'),
  tag: text.describe('the first 16 digits of the ID'),
  name: text,
  admission: z.enum(['closed', 'approve', 'token', 'open']),
  trustProfile: z.enum(['lab', 'home', 'fleet']),
  timing: z.enum(['lan', 'sdcard', 'adaptive']).describe('the timing profile for elections and leases'),
  quorum: count,
  voters: count,
  leader: text.nullable(),
  term: count,
  commitIndex: count,
  foundedAt: wall,
  version: z.int().optional().describe('the mesh version; absent at version 1 agents'),
  upgradeRequired: text.nullable().optional().describe('why this agent has stopped applying the log'),
  parting: z
    .strictObject({
      with: text,
      entry: count.describe('the first entry that differs'),
      theirs: count.describe('entries in the other log'),
      ours: count.describe("entries in this node's log"),
      differences: z.array(text).describe('what would change under the other log'),
      text,
      next: text.describe('the command that resolves the fork'),
    })
    .nullable()
    .describe('a conflicting mesh log that a member holds'),
  repairs: z
    .array(
      z.strictObject({
        kind: z.enum(['stalled', 'offered', 'unfollowed', 'forked', 'behind']),
        nodes: z.array(text),
        text,
        next: text,
      }),
    )
    .describe("the owner's pending step after a lost quorum"),
});

/** A closed identity, which cannot be used again. */
export const closed = z.strictObject({
  aid,
  fingerprint,
  name,
  closedAt: wall,
  successor: z
    .strictObject({ aid, fingerprint, name: name.nullable() })
    .nullable()
    .describe('the member that replaced it'),
});
