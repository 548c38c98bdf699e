/** Keeps the state of a service's volumes from before a member changes them without a key, for `sentinel undo`. */
import { refused } from '../public/errors.ts';
import type { ParsedInputOf, Rpc } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { USE_ADMIN_KEY } from '#agent/platform/policy/touches.ts';
import { isInSpan, withPoint } from '#agent/platform/definitions/undo-points.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalVolumes } from '../node/local-volumes.ts';
import type { Parts } from '../sets/parts.ts';
import { isEmpty, volumesOfKind } from '../public/records.ts';

type Request = ParsedInputOf<Rpc['volumes.edit-undo-points']>;

/** Keeps the data or the holder from before a member's change, for `sentinel undo`; see `Volumes.keepUndoPoint`. */
export async function keepUndoPoint(
  parts: Parts,
  service: string,
  by: Principal,
  kind: 'data' | 'holder',
): Promise<void> {
  if (!parts.platform.authority.isLoneMember(by)) return;
  await editUndoPoints(parts, { service, edit: { kind } }).catch((error: unknown) => {
    if (kind === 'data' && mayOmitPoint(parts, service, error)) return;
    throw refused(`the volumes of ${service} cannot be kept for an undo: ${messageOf(error)}`, USE_ADMIN_KEY);
  });
}

/**
 * Whether a change may proceed without its undo point. Local volumes have no snapshot to keep, and a user on the holder
 * must be able to reach an app while the voters are down.
 */
function mayOmitPoint({ platform, sets }: Parts, service: string, error: unknown): boolean {
  const record = sets.local.get(service)?.value;
  if (record === undefined || volumesOfKind(record, 'replicated').length === 0) return true;
  return isFault(error, STORE_ERRORS.unavailable) && record.holder === platform.members.self().aid;
}

/**
 * Marks other nodes' undo points as replaced. Call this after an import or a restore, which undoing their earlier
 * changes would discard.
 */
export async function supersedeUndoPoints(parts: Parts, service: string, by: Principal): Promise<void> {
  const except = by.kind === 'node' ? by.node : null;
  const { dataPoints = [] } = parts.sets.local.get(service)?.value ?? {};
  if (by.kind !== 'agent' && dataPoints.some(({ node, replacedBy }) => node !== except && replacedBy === undefined))
    await editUndoPoints(parts, { service, edit: { kind: 'supersede', by: by.name, except } });
}

/** Has the holder edit the undo points, because its lease depends on its having written the record itself. */
export async function editUndoPoints({ platform, sets }: Parts, request: Request): Promise<void> {
  if (sets.local.get(request.service) === undefined) return;
  const record = (await sets.get(request.service))?.value;
  if (record === undefined || isEmpty(record)) return;
  await platform.rpc.call(record.holder, 'volumes.edit-undo-points', request, { timeoutMs: LIMITS.stallMsMax });
}

export async function editOnHolder(local: LocalVolumes, { service, edit }: Request, from: string): Promise<null> {
  const { set } = local.get(service);
  const at = Math.round(set.parts.platform.clock.wall());
  const point = { node: from, at, until: at };
  const needsSnapshot = edit.kind === 'data' && volumesOfKind(set.record, 'replicated').length > 0;
  const snapshot = needsSnapshot ? await local.holder(service).checkpoint().catch(nullIfLost) : null;
  await set.write((record) => {
    const { dataPoints = [], holderPoints = [], holder } = record;
    if (edit.kind === 'data') return { ...record, dataPoints: withPoint(dataPoints, { ...point, snapshot }) };
    if (edit.kind === 'holder') return { ...record, holderPoints: withPoint(holderPoints, { ...point, holder }) };
    if (edit.kind === 'forget')
      return { ...record, [edit.list]: (record[edit.list] ?? []).filter((each) => !isInSpan(each, edit)) };
    return {
      ...record,
      dataPoints: dataPoints.map((each) => (each.node === edit.except ? each : { ...each, replacedBy: edit.by })),
    };
  });
  return null;
}

/**
 * Turns the error for lost data into null, because an import or a restore must be able to replace data that the holder
 * has lost.
 */
function nullIfLost(error: unknown): null {
  if (!isFault(error, ERROR_CODE.volumeDataUnavailable)) throw error;
  return null;
}
