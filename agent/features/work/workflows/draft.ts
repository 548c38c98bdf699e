/** Previews a schedule from this node's current view of the mesh. Throws for a schedule that could never run. */
import { wordsFault } from '#agent/features/work/actions/public/orderable.ts';
import { actionOf } from '#agent/features/work/actions/public/registry.ts';
import { selectNodes } from './public/plans/select.ts';
import { COMPARED_MIN, lacksPeers } from '#agent/features/work/queries/public/compare.ts';
import { type Graph, stepOf } from './public/plans/graph.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { operationOf } from '#mesh/approvals/catalogue.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { Draft } from './public/schedule-draft.ts';
import { timingOf } from './schedule.ts';
import { triggerOf } from './public/from-plan.ts';
import { nextAfter } from './public/timing.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';

export function draftOf(steps: Graph, mesh: Pick<MeshNode, 'status' | 'policy'>, now: Millis): Draft {
  const status = mesh.status();
  const act = stepOf(steps, 'act');
  const nextAt = nextAfter(triggerOf(timingOf(steps)), now, systemTimeZone());
  if (nextAt === Infinity) throw new Fault(ERROR_CODE.sentenceNotUnderstood, 'that time has passed');
  const targets = selectNodes(status, stepOf(steps, 'query') ?? { kind: 'query', needs: [], on: [] }).map(
    ({ name }) => name,
  );
  if (
    stepOf(steps, 'synthesize')?.as === 'anomalies' &&
    lacksPeers(stepOf(steps, 'scatter')?.questions ?? [], targets.length)
  )
    throw new Fault(
      ERROR_CODE.sentenceNotUnderstood,
      `${targets.join(' and ')} cannot be compared: finding anomalies needs at least ${String(COMPARED_MIN)} nodes`,
    );
  if (act === undefined) return { nextAt, targets, risk: 'none', needed: null, voters: 0, asksOthers: false };
  const action = actionOf(act.action);
  const fault = action === undefined ? `unknown action ${act.action}` : wordsFault(action, act.words);
  if (action === undefined || fault !== undefined) throw new Fault(ERROR_CODE.invalidTask, fault ?? '');
  const { commands, voters } = mesh.policy();
  const { needed = null } = commands.find(({ name }) => name === action.operation) ?? {};
  return {
    nextAt,
    targets,
    risk: operationOf(action.operation)?.risk ?? 'none',
    needed,
    voters,
    asksOthers: needed !== 1 || !status.self.voter,
  };
}
