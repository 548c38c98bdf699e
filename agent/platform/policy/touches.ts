/** Checks a caller's rights to the protected resources that a call uses. Pure. */
import type { Touch, TouchRule } from '../contract/effects.ts';
import { describePrincipal, type Principal } from '../contract/principal.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Right } from '#core/errors/lacking-rights.ts';
import { rightOf } from './rights.ts';

/** The next step after a refusal that an admin's key would avoid. */
export const USE_ADMIN_KEY = inTerminal(
  "Run it with an admin's key. Under sudo, name the key in ROBONET_OPERATOR_KEY; a key with a passphrase must be in the SSH agent.",
);

/** The lookups that the policy check needs from the node that runs it. */
export interface Facts {
  /** The principal has an admin's key, is a manager, or came through the only voter. */
  actsAsAdmin(principal: Principal): boolean;
  hasAdminKey(principal: Principal): boolean;
  isPairedManager(principal: Principal): boolean;
  /** A permit of the running call gives the principal this right. */
  isPermitted(principal: Principal, right: Right): boolean;
  isProtected(app: string): boolean;
  isReserved(app: string): boolean;
  /** Throws if there is no such member. */
  findNode(reference: string): { readonly aid: string; readonly name: string };
}

/**
 * Returns the protected resource that a call with this input uses under a declared rule. `self` is the node that checks
 * the call.
 */
export function touchOf(
  rule: Exclude<TouchRule, string>,
  input: Readonly<Record<string, unknown>>,
  self: string,
): Touch {
  if ('admin' in rule) return { kind: 'admin', action: rule.admin, excludesPermits: rule.excludesPermits };
  if ('ownNode' in rule) return { kind: 'node', node: self, action: rule.ownNode };
  const { action } = rule;
  if ('app' in rule) {
    const { orApproval, excludesPermits } = rule;
    return { kind: 'app', name: String(input[rule.app]), action, orApproval, excludesPermits };
  }
  const node = input[rule.node];
  return { kind: 'node', node: typeof node === 'string' ? node : self, action };
}

/**
 * Returns the fault that refuses the principal this resource, or undefined if it is allowed. A feature doing its own
 * work passes most checks.
 */
export function refusalOf(by: Principal, touch: Touch, facts: Facts): Fault | undefined {
  if (touch.kind === 'operator') {
    const isOwner = by.key !== undefined && by.name === touch.name;
    return isOwner ? undefined : new Fault(ERROR_CODE.operatorNotPermitted, touch.refusal, { next: touch.next });
  }
  const hasAdminRole = by.role === 'admin' || by.role === 'local';
  if (touch.kind === 'role') {
    const { reason, next = 'Ask an admin to run it, or to change your role.' } = touch;
    return hasAdminRole
      ? undefined
      : new Fault(ERROR_CODE.operatorNotPermitted, `${reason}; ${by.name} is a ${by.role}`, { next });
  }
  if (touch.kind === 'admin' && touch.needs === 'key') return facts.hasAdminKey(by) ? undefined : onlyAdmins(touch, by);
  if (touch.kind === 'admin' && touch.needs === 'role' && !hasAdminRole) return onlyAdmins(touch, by);
  const excludesAgents = touch.kind === 'admin' && touch.excludesAgents === true;
  if (by.kind === 'agent' && !excludesAgents) return undefined;
  if (by.role === 'viewer') return new Fault(ERROR_CODE.operatorNotPermitted, `${by.name} may only view the mesh`);
  if (by.isManager === true) return managerRefusal(touch, facts);
  if (facts.actsAsAdmin(by)) return undefined;
  switch (touch.kind) {
    case 'admin':
      return unlessPermitted(onlyAdmins(touch, by), rightOf(touch), by, facts);
    case 'app': {
      if (touch.orApproval === true || (touch.isProtected !== true && !facts.isProtected(touch.name))) return undefined;
      const refusal = onlyAdmins({ reason: `${touch.name} is protected`, action: touch.action }, by);
      return unlessPermitted(refusal, rightOf(touch), by, facts);
    }
    case 'node': {
      const { aid, name } = facts.findNode(touch.node);
      if (aid === by.node) return undefined;
      const refusal = new Fault(
        ERROR_CODE.operatorNotPermitted,
        `only an admin may ${touch.action} of ${name} from another node`,
        { next: advise`${USE_ADMIN_KEY} ${inTerminal(`On ${name} itself, it needs no key.`)}` },
      );
      return unlessPermitted(refusal, rightOf({ ...touch, node: name }), by, facts);
    }
  }
}

/** Returns undefined if a permit gives the principal the right. Otherwise returns the refusal, with that right. */
function unlessPermitted(refusal: Fault, right: Right | undefined, by: Principal, facts: Facts): Fault | undefined {
  if (right === undefined) return refusal;
  if (facts.isPermitted(by, right)) return undefined;
  return new Fault(refusal, refusal.message, { losses: refusal.losses, lacking: { rights: [right] } });
}

function managerRefusal(touch: Touch, facts: Facts): Fault | undefined {
  if (touch.kind === 'app' && facts.isReserved(touch.name))
    return new Fault(ERROR_CODE.operatorNotPermitted, `an admin has reserved ${touch.name}`, {
      next: 'Ask an admin to do this.',
    });
  if (touch.kind === 'admin' && touch.excludesManagers === true)
    return new Fault(ERROR_CODE.operatorNotPermitted, `only an admin may ${touch.action}`, {
      next: 'Use a browser that is paired as an admin.',
    });
  return undefined;
}

function onlyAdmins(
  { reason, action, next = USE_ADMIN_KEY, losses }: Omit<Touch & { kind: 'admin' }, 'kind'>,
  by: Principal,
): Fault {
  const rule = `only an admin may ${action}; ${describePrincipal(by)} is not an admin`;
  return new Fault(ERROR_CODE.operatorNotPermitted, reason === undefined ? rule : `${reason}, so ${rule}`, {
    next,
    losses,
  });
}
