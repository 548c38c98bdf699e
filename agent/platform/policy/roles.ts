/** Checks a caller's role against a method's declaration. Pure. */
import type { ApiMethodSpec, Role } from '#agent/platform/contract/contract.ts';
import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

const RANK: Readonly<Record<Role, number>> = { viewer: 0, user: 1, admin: 2, local: 3 };

type Declaration = Partial<Pick<ApiMethodSpec, 'risk' | 'role' | 'safeguard' | 'timeline' | 'touches'>>;

/**
 * Whether a method's declaration is complete. Every method needs `touches`. An API method that changes something also
 * needs `safeguard` and `timeline`.
 */
export function isDeclared({ touches, role, risk, safeguard, timeline }: Declaration): boolean {
  if (touches === undefined) return false;
  return role === undefined || risk === 'read' || (safeguard !== undefined && timeline !== undefined);
}

/**
 * Returns the principal with which a method runs. A paired browser gets a higher role for the methods in its
 * `deviceMethods`.
 */
export function principalFor(principal: Principal, method: string): Principal {
  if (principal.isManager === true || principal.deviceMethods?.includes(method) !== true) return principal;
  return principal.role === 'user' ? { ...principal, role: 'admin', isManager: true } : { ...principal, role: 'local' };
}

export function authorize(
  principal: Pick<Principal, 'kind' | 'name' | 'role' | 'via'>,
  { role, risk }: ApiMethodSpec,
): void {
  if (principal.role === 'local') return;
  if (role === 'local')
    throw new Fault(ERROR_CODE.operatorNotPermitted, 'this command works only on the node itself', {
      next: 'Log in to the node and run the command there.',
    });
  // A voter counts a request made through it as its own approval, so only an admin may make one.
  const needed = risk === 'high' ? 'admin' : role;
  if (RANK[principal.role] < RANK[needed])
    throw new Fault(
      ERROR_CODE.operatorNotPermitted,
      `this command needs the role ${needed}; ${describePrincipal(principal)} is a ${principal.role}`,
      {
        next: 'Ask an admin to run it, or to change your role.',
      },
    );
}
