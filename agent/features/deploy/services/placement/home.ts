/**
 * An app's home: the node at whose address its clients know it, or that has its live folders. The app waits through a
 * reboot of that node, and returns to it after a failover or a drain. Pure; docs/internals/app-life.md has the rules.
 */
import * as z from 'zod';
import { publishedPorts, isLoopback } from '#agent/platform/workloads/container-spec.ts';
import { usesNodeAddress } from '../public/addresses.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';

/**
 * Why an app is not on its home node.
 *
 * - `ready`: nothing but a hold, an update or the copy of its volumes delays its return.
 * - `offline`, `drained`, `settling`: the node is absent, is out of service, or has only just come back.
 * - `unsteady`: the node has failed repeatedly, and has not stayed up for long enough since.
 * - `unfit`: the node cannot run the app now, for example because another app has its port.
 * - `crashed`, `disk-failed`: the app has left the node for that reason.
 * - `has-data`: the app has data outside a volume on its present node.
 */
const absence = z.enum([
  'ready',
  'offline',
  'drained',
  'settling',
  'unsteady',
  'unfit',
  'crashed',
  'disk-failed',
  'has-data',
]);
export type Absence = z.infer<typeof absence>;

export const home = z.object({
  node: z.string(),
  /** The node of the app's live folders when `node` was set. Folders on a further node make that node the home. */
  folderNode: z.string().optional(),
  /** The version that has left `node` because it crashed there. */
  crashedVersion: z.string().optional(),
  /** Set only while the app is on another node. A value that only a later release knows is ignored. */
  absence: absence.optional().catch(undefined),
});
export type Home = z.infer<typeof home>;

/** Whether something reaches the app only while it runs on one node. `folderNode` is the node of its live folders. */
export function needsHome(spec: ServiceSpec, folderNode: string | undefined): boolean {
  if (isGlobal(spec) || spec.replicas > 1) return false;
  const hasLoopbackPort = publishedPorts(spec.containers).some(({ address }) => isLoopback(address));
  const hasFloatingAddress = spec.publish?.address !== undefined;
  return folderNode !== undefined || (!hasFloatingAddress && (hasLoopbackPort || usesNodeAddress(spec)));
}

/** Whether the app stays on `node` while that node reboots. An app that is away from its home has nothing to keep there. */
export function waitsForReboot(spec: ServiceSpec, home: Home | undefined, node: string): boolean {
  return home?.node === node && spec.publish?.address === undefined && spec.failover !== 'always';
}

export interface HomeFacts {
  /** The holder of the app's volumes, or else the node of its replica. */
  readonly node: string | undefined;
  readonly version: string | undefined;
  /** True if clients may know `node`: the app has been healthy, or ran there before its removal or under Docker. */
  readonly isEstablished: boolean;
  /** True if the owner has moved the app's volumes to `node`. */
  readonly isChosen: boolean;
  readonly folderNode: string | undefined;
  /** The nodes that this version has just left because it crashed there. */
  readonly crashedOn: readonly string[];
  /** Whether the node is a member for which the app is still meant, even if it cannot run the app now. */
  suits(node: string): boolean;
}

/** Returns the home after one step of the scheduler, without its `absence`. */
export function nextHome(before: Home | undefined, facts: HomeFacts): Home | undefined {
  const { version, crashedOn } = facts;
  const suiting = (node: string | undefined): string | undefined =>
    node !== undefined && facts.suits(node) ? node : undefined;
  const folderNode = suiting(facts.folderNode);
  const node =
    suiting(facts.isChosen ? facts.node : undefined) ??
    (folderNode === before?.folderNode ? undefined : folderNode) ??
    suiting(before?.node) ??
    suiting(facts.isEstablished ? facts.node : undefined);
  if (node === undefined) return undefined;
  const earlier = before?.node === node ? before.crashedVersion : undefined;
  // A stopped app has no version.
  const stillCrashed = version === undefined || version === earlier ? earlier : undefined;
  const crashedVersion = crashedOn.includes(node) ? version : stillCrashed;
  return {
    node,
    ...(folderNode !== undefined && { folderNode }),
    ...(crashedVersion !== undefined && node !== facts.node && { crashedVersion }),
  };
}

/** The state of a home node, and of the app that is away from it. */
export interface ReturnFacts {
  readonly state: 'offline' | 'drained' | 'settling' | 'unsteady' | 'steady';
  readonly canRunApp: boolean;
  readonly hasCrashed: boolean;
  readonly hasDiskFailed: boolean;
  readonly leavesData: boolean;
}

export function absenceOf({ state, canRunApp, hasCrashed, hasDiskFailed, leavesData }: ReturnFacts): Absence {
  if (state === 'offline' || state === 'drained') return state;
  if (hasDiskFailed) return 'disk-failed';
  if (hasCrashed) return 'crashed';
  if (leavesData) return 'has-data';
  // A node that has just booted may not have announced yet what it can run.
  if (state === 'settling') return state;
  if (!canRunApp) return 'unfit';
  return state === 'steady' ? 'ready' : state;
}
