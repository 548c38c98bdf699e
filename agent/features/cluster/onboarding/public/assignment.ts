/** The colonize role of the mesh, and which node holds it. Pure. */
import * as z from 'zod';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import type { Immutable } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { netbootSettings, pcView } from './pcs.ts';

export const ROLE_KEY = 'approved/colonize';
export const CARDS_KEY = 'approved/cards';
/** The key prefix of the SSH host keys that the owner has confirmed. The value is the key's fingerprint. */
export const CONFIRMED_HOSTS = 'approved/hosts/';
/** The request that each change of the colonize role makes, for `approvals.preview`. */
export const ROLE_REQUEST = { kind: 'act', operation: 'store-write', targets: [] } as const;
export const REPLACE_KEY = 'replace the key line, so that cards with the earlier one no longer join';
/** The skill that a node announces if it has the role's SSH key, and so can take the role. */
export const READY_SKILL = 'colonize-ready';
export const ARCHITECTURES = ['arm64', 'x64'] as const;
export type Architecture = (typeof ARCHITECTURES)[number];

export const watchOptions = z
  .array(z.string().regex(/^\P{Cc}{1,200}$/u))
  .max(64)
  .readonly();

export const assignment = z.object({
  /** The ID of the node that holds the role whenever it is online. */
  node: z.string(),
  /** The ID of the node that took the request, and so has the SSH key and the agents first. */
  origin: z.string(),
  options: watchOptions,
  publicKey: z.string().max(200),
  /** Whether the approval covers confirming the machines that prove to be the owner's. Absent means no. */
  confirmsProven: z.boolean().optional(),
  /**
   * Whether the approval covers the machines that were provisioned without a proof. A new role never sets it, because a
   * holder with an older agent would confirm every machine.
   */
  confirms: z.boolean().optional(),
  netboot: netbootSettings.optional(),
});
export type Assignment = z.infer<typeof assignment>;

export const confirmsProven = (role: Assignment): boolean => role.confirmsProven === true || role.confirms === true;

/** What outlasts a role. It is written together with each change of the role. */
export const cardsRecord = z.object({
  /** The IDs of the members that earlier roles have confirmed. */
  confirmed: z.array(z.string()),
  /** The role's latest public key. Only this key may be used again, so that a replaced key never returns. */
  publicKey: z.string().max(200),
});

export const hostKeyFingerprint = z.string().regex(/^SHA256:[A-Za-z0-9+/]{43}$/, 'expected SHA256: and 43 characters');

export const wantedRole = z.strictObject({
  node: nodeReference,
  options: watchOptions,
  newKey: z.boolean().optional().describe('replace the SSH key, so that cards with the earlier key line do not join'),
  sudoPassword: envelope.optional().describe('a new value for the secret colonize.sudo'),
  netboot: z.strictObject(netbootSettings.partial().shape).optional().describe('also answer network boots'),
});
export type WantedRole = Immutable<z.infer<typeof wantedRole>>;

/** The nodes that may have the private key, in the order in which they take the role. */
export function candidatesOf({ node }: Assignment, members: readonly NodeView[]): readonly NodeView[] {
  return members
    .filter(({ aid, voter, access }) => (aid === node || voter) && access?.suspended == null)
    .toSorted((a, b) => Number(b.aid === node) - Number(a.aid === node) || (a.aid < b.aid ? -1 : 1));
}

/**
 * Returns the store key that records that the machine with this fingerprint has proved to `holder` that it is the
 * owner's. Only the holder can write it.
 */
export const proofKey = (holder: string, fingerprint: string): string => `nodes/${holder}/proven/${fingerprint}`;

/** Returns the store key with which a holder recorded a machine without a proof, under a role with `confirms`. */
export const adoptionKey = (holder: string, fingerprint: string): string => `nodes/${holder}/adopted/${fingerprint}`;

/** Returns the store key of a member's `witnessRecord`. Only a voter can write it. */
export const witnessKey = (member: string): string => `voters/confirmed/${member}`;

/** A voter's statement that `holder` confirmed a member while it was a candidate of the role. */
export const witnessRecord = z.object({
  holder: z.string(),
  /** The time of the member's admission. Nobody knows it earlier, so a record cannot cover a later member. */
  joinedAt: z.number(),
});

/**
 * Returns the node that holds the role now: the first candidate that is online, ready and not draining. Nodes may
 * disagree for a moment, which is safe because two provisioners admit a machine only once.
 */
export function holderOf(role: Assignment, members: readonly NodeView[]): NodeView | undefined {
  return candidatesOf(role, members).find(({ self, liveness, capabilities }) => {
    const isOnline = self || liveness === 'up' || liveness === 'suspect';
    return isOnline && capabilities?.skills.includes(READY_SKILL) === true && capabilities.drain === undefined;
  });
}

export const keyPair = z.object({ public: z.string().max(200), private: z.string().max(1_000) });
export type KeyPair = z.infer<typeof keyPair>;

export const arch = z.enum(ARCHITECTURES);
export const machineView = z.object({
  name: z.string(),
  address: z.string(),
  state: z
    .enum(['installing', 'confirmed', 'joined', 'listed', 'failed', 'skipped'])
    .describe(
      '`joined`: a member without a proof; `listed`: not installed until it is confirmed; `skipped`: the login failed',
    ),
  text: z.string().describe('the present step, or the obstacle'),
  progress: z.number().optional().describe('from 0 to 1, while it is installed'),
  hostKey: z.string().optional().describe('the fingerprint of its SSH host key'),
});
export type MachineView = z.infer<typeof machineView>;

export const activity = z.object({
  /** The store revision of the role with which the provisioner runs, or null if it is not running. */
  revision: z.number().nullable(),
  architectures: z.array(arch).describe('those that the holder has an agent for'),
  reports: z.array(z.string()).describe("the holder's latest activity, oldest first"),
  machines: z.array(machineView).optional().describe('those that the holder has tried lately'),
  netbootObstacle: z.string().nullable().optional().describe('why network boots are not answered; null while they are'),
  pcs: z.array(pcView).optional().describe('those that have started from the network, and are no online members'),
});
export type RoleActivity = z.infer<typeof activity>;

export const roleView = activity.omit({ revision: true }).extend({
  node: z.string().optional().describe('the identity of the node that was given the role'),
  netboot: netbootSettings.optional(),
  holder: z.string().nullable().describe('the node that provisions now'),
  standbys: z.array(z.string()).describe('nodes that can take over'),
  options: watchOptions,
  publicKey: z
    .string()
    .describe("the SSH key that new machines must accept; for an admin, `colonize` prints the cards' key line here"),
  confirmsProven: z.boolean().optional().describe('whether a card with the key line is confirmed'),
});
export type RoleView = z.infer<typeof roleView>;
