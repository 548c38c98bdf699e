/** The colonize role of the mesh, and which node holds it. Pure. */
import * as z from 'zod';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { netbootSettings, pcView } from '../public/pcs.ts';

export const ROLE_KEY = 'approved/colonize';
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
  /**
   * Whether the machines that the role provisions get the apps' secrets. Absent means no.
   */
  confirms: z.boolean().optional(),
  netboot: netbootSettings.optional(),
});
export type Assignment = z.infer<typeof assignment>;

export const wantedRole = z.strictObject({
  node: nodeReference,
  options: watchOptions,
  netboot: z.strictObject(netbootSettings.partial().shape).optional().describe('also answer network boots'),
});
export type WantedRole = z.infer<typeof wantedRole>;

/** The nodes that may have the private key, in the order in which they take the role. */
export function candidatesOf({ node }: Assignment, members: readonly NodeView[]): readonly NodeView[] {
  return members
    .filter(({ aid, voter, access }) => (aid === node || voter) && access?.suspended == null)
    .toSorted((a, b) => Number(b.aid === node) - Number(a.aid === node) || (a.aid < b.aid ? -1 : 1));
}

/**
 * Returns the store key that records that `holder` has provisioned the machine with this fingerprint. Only the holder
 * can write it.
 */
export const adoptionKey = (holder: string, fingerprint: string): string => `nodes/${holder}/adopted/${fingerprint}`;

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
export const activity = z.object({
  /** The store revision of the role with which the provisioner runs, or null if it is not running. */
  revision: z.number().nullable(),
  architectures: z.array(arch).describe('those that the holder has an agent for'),
  reports: z.array(z.string()).describe("the holder's latest activity, oldest first"),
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
  publicKey: z.string().describe('the SSH key that new machines must accept'),
});
export type RoleView = z.infer<typeof roleView>;
