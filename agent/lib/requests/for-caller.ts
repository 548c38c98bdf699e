import type { Authority } from '#agent/platform/authority/authority.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import { hasPrivateArgs } from '#mesh/approvals/request.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/**
 * Returns a request as this caller may see it. A viewer gets no arguments, reason or details, because they may have
 * passwords. A user, and the node that asked, get the details without arguments. No node gets an app's values without an
 * operator's key, unless it is the only voter.
 */
export function requestFor(
  { authority }: { readonly authority: Pick<Authority, 'isLoneMember'> },
  caller: Principal,
  view: CommandView,
): CommandView {
  const { kind, node, role, deviceMethods = [] } = caller;
  if (role === 'viewer') return { ...withPublicEffects(withoutArguments(view), false), reason: '' };
  if (kind === 'node' && view.by.aid === node) return withPublicEffects(view, true);
  if (role === 'user' && !deviceMethods.includes('services.deploy')) return withPublicEffects(view, true);
  const hasAppValues = view.effects?.some((effect) => effect.hasAppValues === true) === true;
  return hasAppValues && authority.isLoneMember(caller) ? withPublicEffects(view, true, 'app-values') : view;
}

function withoutArguments(view: CommandView): CommandView {
  const operation = operationOf(view.operation);
  if (operation === undefined || !hasPrivateArgs(view.operation as Parameters<typeof hasPrivateArgs>[0])) return view;
  const what = `${operation.what}: ${view.targets.map(({ name }) => name).join(', ')}`;
  return { ...view, what, summary: what, grants: [] };
}

/** Returns a request without the arguments that the summary of its effects has. */
export function withPublicEffects(
  view: CommandView,
  withDetails: boolean,
  hidden: 'arguments' | 'app-values' = 'arguments',
): CommandView {
  if (view.effects === undefined) return view;
  const effects = view.effects
    .filter(({ isDetail }) => withDetails || isDetail !== true)
    .map(({ publicText, hasAppValues = false, ...effect }) =>
      publicText !== undefined && (hidden === 'arguments' || hasAppValues) ? { ...effect, text: publicText } : effect,
    );
  return { ...view, effects, what: effects.map(({ text }) => text).join('; ') };
}
