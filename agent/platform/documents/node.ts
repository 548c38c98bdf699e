/** JSON output schemas for a node: its capabilities, its condition and its trust. */
import * as z from 'zod';
import { DEVICE_KINDS, NODE_CLASSES, ORIGINS } from '#mesh/node/state/views.ts';
import { ADMISSION_KINDS, GRANTS } from '#mesh/wire/access-names.ts';
import { aid, count, fingerprint, flag, level, millis, name, text, wall } from './shared.ts';

export const capabilities = z.strictObject({
  agentVersion: text,
  arch: text.describe('`arm64`, `x64`'),
  os: text,
  kernel: text,
  profile: text.describe('hardware profile'),
  model: text.nullable(),
  cpu: z.strictObject({ model: text.nullable(), cores: count, maxMhz: count.nullable() }),
  memoryBytes: count,
  gpu: text.nullable(),
  storage: z.strictObject({
    kind: z.enum(['sd', 'emmc', 'nvme', 'ssd', 'hdd', 'virtual', 'unknown']),
    bytes: count,
    freeBytes: count,
  }),
  skills: z.array(text),
  macs: z.array(text),
  labels: z.record(text, text).optional().describe('`labels` of its configuration'),
  class: z.enum(NODE_CLASSES).optional().describe('the setting `class`, if it is set'),
  sleeps: z.literal(true).optional().describe('its class is laptop, as set or as detected'),
  battery: z.literal(true).optional(),
  wireless: z.literal(true).optional().describe('Wi-Fi is its only link'),
  origin: z.enum(ORIGINS).optional().describe('`upgraded`: it was installed before nodes had classes'),
  devices: z
    .array(z.strictObject({ kind: z.enum(DEVICE_KINDS), path: text, name: text, stableNames: z.array(text) }))
    .optional(),
  drain: z
    .enum(['tasks', 'vote', 'done'])
    .optional()
    .describe('set while draining: what remains to hand over; `done`: safe to unplug'),
});

const condition = z.strictObject({
  kind: text.describe('`under-voltage`, `hot`, `storage-filling`, …'),
  severity: z.enum(['notice', 'warning', 'critical']),
  text,
  value: count.nullable(),
  worst: count.nullable(),
  unit: text.nullable(),
  since: wall.describe('milliseconds since 1970, clock of the reporting node'),
  until: wall.nullable().describe('null while it lasts'),
});

const position = z.strictObject({ incarnation: count, sequence: count.describe('frames') });
/** One node's trust in another node. */
export const trust = z.strictObject({
  score: z.number().describe('0 … 1'),
  level,
  lengthCredit: count.describe('ℓ, frames'),
  timeCreditMs: millis.describe('A, milliseconds'),
  debt: z.number().describe('D'),
  fromVoters: z
    .literal(true)
    .optional()
    .describe("score and level are the voters' median; only in a mesh of more than 16"),
  standing: z
    .enum(['clear', 'frozen', 'contested', 'convicted'])
    .describe(
      'frozen: the score cannot grow; contested: capped at 0.29 until the conflict is resolved; convicted: permanently 0',
    ),
  breaks: z.record(text, count).describe('total violations by class: `{"B1": 2}`'),
  sent: position.describe('the outbound direction of the link'),
  received: position.describe('the inbound direction of the link'),
  lastCheckpointAt: wall.nullable().describe('its latest checkpoint accepted since this agent started'),
  may: z
    .array(text)
    .describe('its current permissions on this node, by level and role; includes `voter` if it is eligible to vote'),
});

const contest = z.strictObject({
  aid,
  name,
  since: wall,
  believed: flag.describe(
    'true if this node acts on the report: observed or verified here, or reported by a voter or two members',
  ),
  observers: z.array(text).describe('the nodes that observed it'),
  holders: z
    .array(
      z.strictObject({
        boot: text.describe('names the machine in `identity settle --copy`'),
        incarnation: count,
        address: text.nullable(),
        macs: z.array(text),
      }),
    )
    .describe('the two machines, in the order in which they appeared'),
  text,
});

const access = z.strictObject({
  admission: z.enum(ADMISSION_KINDS),
  remote: z.literal(true).optional().describe('it is a remote device'),
  rights: z.strictObject({
    read: flag.describe('makes read-only queries'),
    host: flag.describe('runs ordinary tasks and holds data'),
    own: flag.optional().describe('runs the work that is meant for it'),
    work: flag.describe('starts ordinary work on other members'),
    fullSpeed: flag.describe('has no rate limit'),
    receivesPrompts: flag.describe('may be sent private prompts'),
    receivesAudio: flag,
    receivesSecrets: flag,
  }),
  grants: z.array(z.enum(GRANTS)).describe('set with `node allow`'),
  suspended: z
    .enum(['token-reused', 'identity-conflict', 'chain-break', 'quarantine'])
    .nullable()
    .describe('why its rights from admission are suspended'),
  isNew: flag.describe('its trust is low only because its history is short'),
  remedy: text.nullable().describe('why it is suspended or may not start work, and the command that resolves it'),
});

/** One node, as every document shows it. */
export const node = z.strictObject({
  aid,
  fingerprint,
  name,
  self: flag.describe('this node'),
  role: text.describe('`voter`, `member`, `observer`, `quarantine`, …; `none` outside a mesh'),
  voter: flag,
  witness: flag.describe('votes, but leads only if no other voter can'),
  leader: flag,
  liveness: z.enum(['up', 'suspect', 'down', 'stopped', 'left']),
  unstable: z.boolean(),
  link: z.enum(['open', 'failing', 'none']),
  via: text.optional().describe('the member that relays the open link'),
  lastSeen: wall.nullable().describe('null if not seen since this agent started'),
  rttMs: z.number().nullable(),
  address: text.nullable().describe('`host:port` last used'),
  trust: trust.nullable().describe("this node's trust in it; null for this node"),
  access: access.nullable().describe('what it may do here; null outside a mesh'),
  incarnation: count.nullable(),
  rotation: count.nullable().describe('number of key rotations'),
  capabilities: capabilities.nullable(),
  conditions: z.array(condition),
  joinedAt: wall.nullable(),
  contest: contest.nullable().describe('one identity on two machines'),
});
