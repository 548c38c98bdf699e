/** The nodes that a button of the web page acts on. */
import type { Values } from '#agent/platform/contract/panel.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { findNode } from '#agent/cli/find-node.ts';

const NAMES_SHOWN = 5;

/** The nodes that a button acts on: a list of names or IDs, or `selected` for the selected rows of a table. */
export type Chosen = readonly string[] | 'selected';

export function chosenReferences(chosen: Chosen, { selected = '' }: Values): readonly string[] {
  return chosen === 'selected' ? selected.split(',').filter(Boolean) : chosen;
}

export function chosenNodes(status: StatusView, chosen: Chosen, values: Values): readonly NodeView[] {
  return chosenReferences(chosen, values).map((reference) => findNode(status, reference));
}

export function offlineWarnings(nodes: readonly NodeView[]): readonly string[] {
  const offline = nodes.filter((node) => !isOnline(node));
  return offline.length === 0 ? [] : [`Offline, and left out: ${namesOf(offline)}.`];
}

export const isOnline = ({ self, liveness }: NodeView): boolean => self || liveness === 'up';

/** Joins names for a sentence, such as "attic and shed". A long list becomes its first names and a count. */
export function namesOf(named: readonly { readonly name: string }[]): string {
  const names = named.map(({ name }) => name);
  const rest = names.length - NAMES_SHOWN;
  const shown = rest > 1 ? [...names.slice(0, NAMES_SHOWN), `${rest} more`] : names;
  return [shown.slice(0, -1).join(', '), ...shown.slice(-1)].filter(Boolean).join(' and ');
}
