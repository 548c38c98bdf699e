/**
 * Bans the machines that a node admitted without an operator key. This runs in the client, because the client signs the
 * approvals.
 */
import { findMember } from '#agent/features/cluster/changes/public/node-plan.ts';
import type { RunContext } from '#agent/platform/changes/change.ts';
import { lossesOfDeparture } from '#agent/features/cluster/members/public/only-copies.ts';
import { removeVote } from '#agent/features/cluster/voters/public/hand-over.ts';
import { revertReport, type RevertReport } from '#agent/platform/contract/revert.ts';
import { isFault } from '#core/errors/fault.ts';
import type { UndoResult } from './contract.ts';
import { describeOnlyCopies } from '#agent/platform/workloads/holdings.ts';

type Machines = NonNullable<RevertReport['bans']>;

export const bansOf = ({ reports }: UndoResult): Machines => reports.flatMap(({ bans = [] }) => bans);

/** Returns the undo result with these machines listed as banned instead of skipped. */
export function withBans(result: UndoResult, machines: Machines): UndoResult {
  if (machines.length === 0) return result;
  const changes = machines.map(({ name }) => ({ name, action: 'ban it' }));
  const reports = result.reports.map(({ bans, ...report }) => {
    if (bans === undefined) return report;
    const skips = report.skips.filter((skip) => !machines.some(({ name }) => name === skip.name));
    return { ...report, skips, skipped: report.skipped - machines.length };
  });
  return { ...result, reports: [...reports, revertReport('machines that it admitted', changes, [])] };
}

/** Bans only machines that the user has confirmed, and that are still listed after the other changes were reverted. */
export async function ban(result: UndoResult, confirmed: Machines, context: RunContext<unknown>): Promise<UndoResult> {
  const { api, callApproved } = context;
  const banned: Machines = [];
  const failures = [...result.failures];
  for (const { aid, name } of bansOf(result)) {
    if (!confirmed.some((machine) => machine.aid === aid)) continue;
    try {
      const node = await findMember(api, aid);
      // The earlier bans in this loop may have left this node with the last copy of some data.
      const { losses } = await lossesOfDeparture(api, 'bar', node);
      if (losses.length > 0) {
        const error = `${describeOnlyCopies(name, losses)}. To ban it anyway, run \`robonet node bar ${name}\``;
        failures.push({ feature: 'members', name, error });
        continue;
      }
      if (node.voter) await removeVote(node, context);
      const reason = `${result.name} admitted it without a key`;
      await callApproved('bar', { node: aid, reason });
      banned.push({ aid, name });
    } catch (error) {
      if (!isFault(error) || context.signal.aborted) throw error;
      failures.push({ feature: 'members', name, error: error.message });
    }
  }
  return withBans({ ...result, failures }, banned);
}
