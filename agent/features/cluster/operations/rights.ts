/** What the methods of operations touch. */
import type { PolicyContext, Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform, Touches } from '#agent/platform/feature.ts';
import type { Parts } from './follower.ts';

interface Target {
  readonly id: string;
  readonly node?: string | undefined;
}

export function touchesOf({ records, control }: Parts): Touches<'operations'> {
  /** The users of the node that accepted an operation may control it. */
  const ofOperation = ({ id }: Target, { principal }: PolicyContext): readonly Touch[] => {
    const { title, author, byNode } = control.find(id).progress;
    if (byNode === principal.node && principal.role !== 'viewer') return [];
    const right = { action: `resume or cancel ${title}, which ${author} started`, detail: `operation ${id}` };
    return [{ kind: 'admin', action: 'resume or cancel it', reason: `${author} started ${title}`, right }];
  };
  const anywhere = async (target: Target, context: PolicyContext): Promise<readonly Touch[]> => {
    const isKnown = records.get(target.id) !== undefined;
    // The named node records the operation, and judges the call.
    if (!isKnown && target.node !== undefined) return [];
    if (!isKnown) await records.sync();
    return ofOperation(target, context);
  };
  return { 'operations.resume': anywhere, 'operations.cancel': anywhere, 'operations.control-here': ofOperation };
}

/**
 * Returns the principal with which another node starts an operation here. A node's request has the role `user`; this
 * raises it to `admin` if that node acts as an admin, as the only voter does.
 */
export function starterOf({ authority }: Platform, principal: Principal): Principal {
  return authority.actsAsAdmin(principal) ? { ...principal, role: 'admin' } : principal;
}
