import type { Principal } from '#agent/platform/contract/principal.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { hasPrivateArgs } from '#mesh/approvals/request.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/**
 * Returns a request as this caller may see it. A viewer gets no arguments, reason or details, because they may have
 * passwords. A user gets the details without an app's values. So does the node that asked, unless it has an operator's
 * key: it could otherwise read them by asking for any change of the app.
 */
export function requestFor({ kind, node, role, deviceMethods = [] }: Principal, view: CommandView): CommandView {
  if (role === 'viewer') return { ...withPublicEffects(withoutArguments(view), false), reason: '' };
  if (kind === 'node' && view.by.aid === node) return withPublicEffects(view, true);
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
