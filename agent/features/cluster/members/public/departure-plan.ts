/** What the plans that end a membership share. */
import { dependantsOf } from '#agent/features/cluster/approvals/public/dependants.ts';
import { consequencesOf, dependantWarnings } from '#agent/features/cluster/changes/public/node-plan.ts';
import type { Plan } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { describeOnlyCopies } from '#agent/platform/workloads/holdings.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { errors } from './errors.ts';
import { type Acceptance, type Departure, lossesOfDeparture } from './only-copies.ts';

interface Options {
  /** Whether to refuse the change if it would lose any data. */
  readonly ifCopied?: boolean;
  /** The ids of the losses that the change prevents by moving the data first. */
  readonly spared?: readonly string[];
  /** The `what` texts of the dependants that the change keeps running, and that therefore get no warning. */
  readonly kept?: readonly string[];
}

interface DeparturePlan extends Pick<Plan, 'consequences' | 'warnings' | 'losses' | 'lossText' | 'lossAdvice'> {
  /** The part of the call's input that accepts these losses. */
  readonly acceptance: Acceptance;
}

export async function planDeparture(
  api: ApiCaller,
  method: Departure,
  node: Pick<NodeView, 'aid' | 'name'>,
  { ifCopied = false, spared = [], kept = [] }: Options = {},
): Promise<DeparturePlan> {
  const isBan = method === 'bar';
  const listed = await lossesOfDeparture(api, method, node);
  const losses = listed.losses.filter(({ id }) => !spared.includes(id));
  const lossText = describeOnlyCopies(node.name, losses);
  const lossAdvice = `If the node still works, first run \`robonet node drain ${node.name}\`, and back up what cannot move.`;
  if (ifCopied && losses.length > 0)
    throw new Fault(errors.nodeHasOnlyCopies, lossText, {
      next: `${lossAdvice} To go on without the data, run the command without --if-copied.`,
      losses,
    });
  const [consequences, dependants] = await Promise.all([
    consequencesOf(api, node, isBan ? 'ban' : 'remove'),
    dependantsOf(api, { node: node.aid, ...(isBan && { isBan }) }, {}),
  ]);
  return {
    consequences: consequences.filter(({ loss }) => loss === undefined || !spared.includes(loss)),
    warnings: dependantWarnings(
      dependants.filter(({ what }) => !kept.includes(what)),
      consequences,
    ),
    ...(losses.length > 0 && { losses, lossText }),
    ...(losses.length > 0 && !isBan && { lossAdvice }),
    acceptance: spared.length === 0 ? listed.acceptance : { acceptLosses: losses.map(({ id }) => id) },
  };
}
