/** Which services run under the sync gate's filter. Pure. */
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { VolumePlan } from './interfaces.ts';

/** The fewest members that keep a quorum without one of them. */
const FAILOVER_MEMBERS_MIN = 3;

export interface GatingFacts extends Partial<Pick<VolumePlan, 'acceptsLoss' | 'devices' | 'isManual' | 'on'>> {
  /** See `mainSiteSize`. */
  readonly members: number;
  readonly hasLocalVolume: boolean;
}

/** Counts the members that could vote, whether or not they are online or vote yet. */
export const mainSiteSize = (members: readonly NodeView[]): number =>
  members.filter((member) => member.liveness !== 'left' && !isRemote(member)).length;

/** Whether the definition and the mesh's size allow a failover that keeps what was synced. No passing state counts. */
export function mayHaveCompleteStandby(facts: GatingFacts): boolean {
  const { members, hasLocalVolume, on = [], isManual = false, acceptsLoss = false, devices = [] } = facts;
  const mayLeaveNode = !hasLocalVolume && on.length !== 1;
  return mayLeaveNode && members >= FAILOVER_MEMBERS_MIN && !isManual && !acceptsLoss && devices.length === 0;
}
