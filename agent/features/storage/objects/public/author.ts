import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';

/** The author of a caller's versions. `sentinel undo` spares those with an operator's proof. */
export function authorOf(principal: Principal): { name: string; operator?: string; proof?: string | undefined } {
  return {
    name: describePrincipal(principal),
    ...(principal.kind === 'operator' && { operator: principal.name, proof: principal.proof }),
  };
}
