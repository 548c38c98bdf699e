/** Plans `node take-over`, including any repair of the quorum. */
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { Api, ApiCaller, OutputOf } from '#agent/platform/contract/contract.ts';
import type { RepairPlan } from '#mesh/node/state/repair-views.ts';
import { describeMovedData } from './describe-move.ts';
import { refused } from './errors.ts';
import { repairReason, type TakeoverInput } from './takeover.ts';

export type Takeover = OutputOf<Api['volumes.take-over-from']>;

interface Plan extends Takeover {
  readonly name: string;
  readonly repair: RepairPlan | undefined;
  readonly steps: readonly string[];
  readonly input: TakeoverInput;
}

export async function planTakeover(api: ApiCaller, lost: string): Promise<Plan> {
  const status = await api.call('status', {});
  const { aid: node, name } = findNode(status, lost);
  const plan = await api.call('volumes.take-over-from', { node, dryRun: true });
  const onlyResumes = plan.moved.length === 0 && plan.resumed.length > 0;
  const needsRepair = (quorumMargin(status) ?? 0) < 0 && !onlyResumes;
  const refuseElsewhere = (error: unknown): never => {
    // The caller's role does not allow a repair.
    if (!isFault(error, ERROR_CODE.operatorNotPermitted)) throw error;
    throw refused(
      'the mesh has no quorum, and only a node itself can repair that',
      `Log in to ${status.self.name}, and run this command there.`,
    );
  };
  const repair = needsRepair
    ? await api.call('repair-quorum', { reason: repairReason(name), plan: null }).catch(refuseElsewhere)
    : undefined;
  const newest = repair?.survivors[0]?.name ?? repair?.heir;
  if (newest !== repair?.heir)
    throw refused(
      `${newest} has a newer log than this node`,
      inTerminal(`Run \`robonet node take-over ${name}\` on ${newest}.`),
    );
  return { ...plan, name, repair, steps: stepsOf(plan, repair), input: { node, name, repair: repair?.id ?? null } };
}

function stepsOf({ moved, resumed }: Takeover, repair: RepairPlan | undefined): readonly string[] {
  return [
    ...(repair === undefined
      ? []
      : [`let ${repair.heir} alone decide for the mesh, in place of ${repair.lost.join(', ')}`]),
    ...(repair?.stopped.map((what) => `cancel the request: ${what}`) ?? []),
    ...moved.map((move) => `move ${move.service} to ${move.to}${describeMovedData(move)}`),
    ...resumed.map((service) => `start ${service} with the data on this node`),
  ];
}
