import type { Principal } from '#agent/platform/contract/principal.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';

/** Returns a request as this caller may see it. A viewer gets no details, because they have the values of variables. */
export function requestFor({ role }: Principal, view: CommandView): CommandView {
  if (role !== 'viewer' || view.effects === undefined) return view;
  const effects = view.effects.filter(({ isDetail }) => isDetail !== true);
  return { ...view, effects, what: effects.map(({ text }) => text).join('; ') };
}
