/** The nodes that a step's `on` and `needs` select. */
import { select } from '#agent/platform/peers/selection.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { type Activity, listOf } from './definition.ts';

type Members = Pick<StatusView, 'nodes' | 'self'>;

/** In the form that the API takes. */
export function selectorOf(_status: Members, { on, needs, skill }: Activity): { readonly needs: string; readonly on: readonly string[] } {
  return { needs: [...listOf(needs), ...(skill === undefined ? [] : [`skill=${skill}`])].join(','), on: listOf(on) };
}

/** Offline nodes included. Throws if there is none. */
export function selectedBy(status: Members, activity: Activity): readonly NodeView[] {
  return select(status, selectorOf(status, activity));
}
