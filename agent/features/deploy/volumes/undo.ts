/** Returns volumes to their undo points. */
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import { isInSpan, type Span } from '#agent/platform/definitions/undo-points.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { UndoStep, VolumeUndo } from './public/interfaces.ts';
import { nameOf, type Parts } from './sets/parts.ts';
import { volumesOfKind } from './public/records.ts';
import { Requests } from './requests/requests.ts';
import { volumesOf } from './rights.ts';
import { snapshotBefore } from './undo/undo-plan.ts';
import { editUndoPoints } from './undo/undo-points.ts';

type Caller = Pick<ApiContext, 'principal' | 'signal'>;

/** Plans the steps that return all volumes to their state before a node's changes; see `Volumes.planUndo`. */
export function planUndo(parts: Parts, span: Span, caller: Caller): VolumeUndo {
  const plan: VolumeUndo = { steps: [], skips: [] };
  const { authority, clock } = parts.platform;
  // A node could otherwise erase the undo points that an admin needs.
  const isSuspect = authority.isLoneMember(caller.principal) && caller.principal.node === span.node;
  for (const { key: name, value: record } of parts.sets.local.list('').entries) {
    const skip = (reason: string): void => void plan.skips.push({ name, reason });
    const data = snapshotBefore(name, record, span);
    const { holder } = record.holderPoints?.find((point) => isInSpan(point, span)) ?? record;
    if (data === undefined && holder === record.holder) continue;
    if (isSuspect) {
      skip('a node needs a key to revert its own changes to volumes');
      continue;
    }
    if (data !== undefined && 'whyKept' in data) skip(data.whyKept);
    else if (data !== undefined) {
      const { snapshot, at } = data;
      const action = `return its data to ${formatDuration(clock.wall() - at)} ago, and keep the present data as a snapshot`;
      plan.steps.push({ name, action, snapshot, run: restore(parts, name, snapshot, span, caller) });
      for (const volume of volumesOfKind(record, 'local')) skip(`its volume ${volume} is local, and has no snapshots`);
    }
    if (holder !== record.holder)
      plan.steps.push({
        name,
        action: `move it back to ${nameOf(parts, holder)}`,
        run: move(parts, name, holder, span, caller),
      });
  }
  return plan;
}

function restore(parts: Parts, service: string, snapshot: string, span: Span, caller: Caller): UndoStep['run'] {
  const plannedEpoch = parts.sets.local.get(service)?.value.epoch;
  return async () => {
    parts.platform.policy.check(caller.principal, [volumesOf(service, 'replace')]);
    const { base, epoch } = (await parts.sets.get(service))?.value ?? {};
    const returnedWithDefinition = base === snapshot && epoch !== plannedEpoch;
    if (!returnedWithDefinition)
      await new Requests(parts, caller).restore({ volume: service, snapshot, dryRun: false });
    await editUndoPoints(parts, { service, edit: { kind: 'forget', list: 'dataPoints', ...span } });
  };
}

function move(parts: Parts, service: string, to: string, span: Span, caller: Caller): UndoStep['run'] {
  return async () => {
    parts.platform.policy.check(caller.principal, [volumesOf(service, 'move')]);
    await new Requests(parts, caller).move({ volume: service, to, acceptLoss: false, dryRun: false });
    await editUndoPoints(parts, { service, edit: { kind: 'forget', list: 'holderPoints', ...span } });
  };
}
