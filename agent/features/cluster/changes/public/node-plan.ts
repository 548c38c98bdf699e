/** The parts that every plan for a node shares. */
import { findNode } from '#agent/cli/find-node.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Consequence, NodeChange } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const NO_SUCH_NODE = ERROR_CODE.unknownNode;

/** Returns the node with this name, ID or fingerprint. Throws if there is none. */
export async function findMember(api: ApiCaller, reference: string): Promise<NodeView> {
  return findNode(await api.call('status', {}), reference);
}

/**
 * Returns the consequences of a change for whatever depends on the node. Every plan that stops, drains, removes, bans
 * or readdresses a node includes them.
 */
export function consequencesOf(
  api: ApiCaller,
  { aid }: Pick<NodeView, 'aid' | 'name'>,
  change: NodeChange,
  alsoOff: readonly string[] = [],
): Promise<readonly Consequence[]> {
  return api
    .call('status.consequences', { node: aid, change, ...(alsoOff.length > 0 && { alsoOff: [...alsoOff] }) })
    .catch((error: unknown) => {
      // Nothing depends on a node that is no member, such as one that leaves before it has finished joining.
      if (isFault(error, NO_SUCH_NODE)) return [];
      throw error;
    });
}

/**
 * Returns a warning for each definition that ends with the rights of a node or an operator, and for each key to
 * replace. A backup or an added name is left out if the plan's `consequences` already name it.
 */
export function dependantWarnings(
  dependants: readonly Dependant[],
  consequences: readonly Consequence[] = [],
): string[] {
  return dependants
    .filter((dependant) => !consequences.some((consequence) => isNamedBy(dependant, consequence)))
    .map(({ what, ends, next }) => {
      const heading = ends ? 'This stops, until an admin takes it over' : 'You must still change this';
      return `${heading}: ${what}: ${next}`;
    });
}

/**
 * Whether a consequence already names a dependant. Dependants have no kind, so their `what` text
 * is compared with the consequence's facts.
 */
function isNamedBy({ what }: Dependant, { kind, text, facts = [] }: Consequence): boolean {
  if (kind === 'backup') return facts.includes(fact('on-schedule', what));
  const name = /^name (.+)$/.exec(what)?.[1];
  if (kind !== 'name' || name === undefined) return false;
  // The text of a long list leaves out its last names.
  return facts.includes(fact('reachable', name)) && text.includes(` ${name}.local`);
}
