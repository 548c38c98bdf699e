import type { Principal } from '#agent/platform/contract/principal.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { hasPrivateArgs } from '#mesh/approvals/request.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/**
 * Returns a request as this caller may see it. A viewer gets no arguments, reason or details, because they may have
 * passwords. A user gets the details, in which passwords are hidden.
 */
export function requestFor({ role, deviceMethods = [] }: Principal, view: CommandView): CommandView {
  if (role === 'viewer') return { ...withPublicEffects(withoutArguments(view), false), reason: '' };
  return role === 'user' && !deviceMethods.includes('services.deploy') ? withPublicEffects(view, true) : view;
}

function withoutArguments(view: CommandView): CommandView {
  const operation = operationOf(view.operation);
  if (operation === undefined || !hasPrivateArgs(view.operation as Parameters<typeof hasPrivateArgs>[0])) return view;
  const what = `${operation.what}: ${view.targets.map(({ name }) => name).join(', ')}`;
  return { ...view, what, summary: what, grants: [] };
}

/** Returns a request without the arguments that the summary of its effects has. */
export function withPublicEffects(view: CommandView, withDetails: boolean): CommandView {
  if (view.effects === undefined) return view;
  const effects = view.effects
    .filter(({ isDetail }) => withDetails || isDetail !== true)
    .map(({ publicText, ...effect }) => ({ ...effect, text: publicText ?? effect.text }));
  return { ...view, effects, what: effects.map(({ text }) => text).join('; ') };
}
