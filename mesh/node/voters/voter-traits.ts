/** Derives from a node's class and hardware how suitable it is as a voter (C-39). Pure. */
import { wasLaptop } from './migrations.ts';
import { GROWTH_LIMITS as LIMITS } from '#mesh/consensus/growth/limits.ts';
import type { Candidate } from '#mesh/consensus/growth/plan-voters.ts';
import type { Capabilities } from '#mesh/node/state/views.ts';

type Traits = Required<Pick<Candidate, 'isEdge' | 'keepsVote' | 'sleeps' | 'weakness'>>;

export function traitsOf(capabilities: Capabilities | null | undefined): Traits {
  const { class: setting, sleeps, wireless, origin, memoryBytes = Infinity } = capabilities ?? {};
  const weakness = 2 * Number(memoryBytes < LIMITS.memoryBytesMin) + Number(wireless === true);
  return {
    sleeps: sleeps === true || wasLaptop(capabilities),
    isEdge: setting === 'edge',
    weakness: setting === 'server' ? 0 : weakness,
    keepsVote: origin !== 'installed',
  };
}

/** Whether the mesh may move this node's vote to another node. The node then requests its own removal as a voter. */
export function givesWay({ sleeps, isEdge, weakness, keepsVote }: Traits): boolean {
  return sleeps || isEdge || (weakness > 0 && !keepsVote);
}

/** A node's failure domain, from its labels. */
export function placeOf(capabilities: Capabilities | null): string | null {
  const { place, power, network } = capabilities?.labels ?? {};
  return place ?? power ?? network ?? null;
}
