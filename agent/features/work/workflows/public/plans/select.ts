/** Resolves the `query` step of a plan against the current members. */
import { findMember, membersOf, select } from '#agent/platform/peers/selection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import type { QueryStep, Selector } from './graph.ts';

type Members = Pick<StatusView, 'nodes' | 'self'>;

/**
 * Returns the members that a `query` step selects. Throws RN-TASK-001 if no node matches. An unknown name throws too,
 * even in `except`.
 */
export function selectNodes(
  status: Members,
  { needs, on, except = [], without = [], anyOf }: QueryStep,
): readonly NodeView[] {
  const matching = (selector: Selector): readonly NodeView[] => {
    try {
      return select(status, { needs: selector.needs.join(','), on: selector.on });
    } catch (error) {
      if (isFault(error, ERROR_CODE.noNodeMeetsRequirements)) return [];
      throw error;
    }
  };
  const excluded = [
    ...except.map((name) => findMember(membersOf(status), name)),
    ...without.flatMap((need) => matching({ needs: [need], on: [] })),
  ];
  const allowed = anyOf?.flatMap(matching);
  const nodes = select(status, { needs: needs.join(','), on }).filter(
    (node) => !excluded.includes(node) && (allowed?.includes(node) ?? true),
  );
  if (nodes.length === 0) throw new Fault(ERROR_CODE.noNodeMeetsRequirements, 'no node matches the selection');
  return nodes;
}

/** The `needs` and `on` to pass to `ask` and `act`. */
export function selectorOf(
  status: Members,
  query: QueryStep,
): { readonly needs: string; readonly on: readonly string[] } {
  const isPlain = query.except === undefined && query.without === undefined && query.anyOf === undefined;
  return { needs: query.needs.join(','), on: isPlain ? query.on : selectNodes(status, query).map(({ aid }) => aid) };
}
