/** What the plans that end a membership share. */
import { dependantWarnings } from '#agent/features/cluster/changes/public/node-plan.ts';
import type { Plan } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { describeOnlyCopies } from '#agent/platform/workloads/holdings.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { errors } from './errors.ts';
import { type Acceptance, type Departure, lossesOfDeparture } from './only-copies.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';

interface Options {
  /** Whether to refuse the change if it would lose any data. */
  readonly ifCopied?: boolean;
  /** The ids of the losses that the change prevents by moving the data first. */
  readonly spared?: readonly string[];
  /** Whether the caller takes over what would end with the node's rights. */
  readonly adopts?: boolean;
}

interface DeparturePlan extends Pick<Plan, 'consequences' | 'warnings' | 'losses' | 'lossText' | 'lossAdvice'> {
  /** The part of the call's input that accepts these losses. */
  readonly acceptance: Acceptance;
  readonly adopted: readonly Dependant[];
}

export async function planDeparture(
  api: ApiCaller,
  method: Departure,
  node: Pick<NodeView, 'aid' | 'name'>,
  { ifCopied = false, spared = [], adopts = false }: Options = {},
): Promise<DeparturePlan> {
  const isBan = method === 'bar';
  const listed = await lossesOfDeparture(api, method, node);
  const losses = listed.losses.filter(({ id }) => !spared.includes(id));
  const lossText = describeOnlyCopies(node.name, losses);
  const lossAdvice = `If the node still works, first run \`robonet node drain ${node.name}\`, and back up what cannot move.`;
  if (ifCopied && losses.length > 0)
    throw new Fault(errors.nodeHasOnlyCopies, lossText, {
      next: inTerminal(`${lossAdvice} To go on without the data, run the command without --if-copied.`),
      losses,
    });
  const nodes = [{ node: node.aid, change: isBan ? 'ban' : 'remove' } as const];
  const { consequences, dependants, adopted } = await api.call('status.difference', { nodes, adopts });
  return {
    consequences: consequences.filter(({ loss }) => loss === undefined || !spared.includes(loss)),
    warnings: dependantWarnings(dependants),
    adopted,
    ...(losses.length > 0 && { losses, lossText }),
    ...(losses.length > 0 && !isBan && { lossAdvice }),
    acceptance: spared.length === 0 ? listed.acceptance : { acceptLosses: losses.map(({ id }) => id) },
  };
}
