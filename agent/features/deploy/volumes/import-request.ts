/**
 * Handles `volumes.import-all` on the node that receives the request: checks it, and chooses the node that gets the
 * data.
 */
import { inTerminal } from '#core/errors/advice.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { emptySet, swapRecord } from './sets/record-writes.ts';
import { canReplicate, isOnline, memberOf, nameOf, type Parts, servicePlanOf } from './sets/parts.ts';
import { refused } from './public/errors.ts';
import { isEmpty, type VolumeSet, volumesOfKind } from './public/records.ts';
import type { Input, Output } from './requests/requests.ts';
import { protectImport } from './rights.ts';
import { requireOff } from './takeover/takeover.ts';
import { keepUndoPoint, supersedeUndoPoints } from './undo/undo-points.ts';
import { newHolderOf } from './sets/node-set-holders.ts';
import { isNodeSet } from './public/node-sets.ts';

type Request = Input<'volumes.import-all'>;

export async function importAll(
  parts: Parts,
  request: Request,
  { principal, signal, body }: ApiContext,
): Output<'volumes.import-all'> {
  const { service, volumes, on, dryRun } = request;
  const { members, authority } = parts.platform;
  const { value: stored, revision = 0 } = (await parts.sets.get(service)) ?? {};
  const record = stored === undefined || isEmpty(stored) ? undefined : stored;
  const preferred = on === undefined ? undefined : members.find(on).aid;
  const takesOver = record !== undefined && !isOnline(parts, record.holder);
  const lost = takesOver ? memberOf(parts, record.holder) : undefined;
  if (lost !== undefined) await requireOff(parts, lost);
  const node = takesOver
    ? chooseHolder(parts, service, record, preferred)
    : (record?.holder ?? newHolderOf(parts, service, preferred));
  const { rpc, streams } = parts.platform.as(principal);
  // An agent that cannot import them together fails here, before the upload is read.
  const isLost = (await rpc.call(node, 'volumes.has-lost', { service }, { signal })) || takesOver;
  const mayKeepOthers = request.keepsOthers === true && !takesOver;
  if (record !== undefined && !mayKeepOthers) requireAll(parts, request, record, isLost);
  const result = { service, node: nameOf(parts, node), isLost, undo: [] };
  if (dryRun) return result;

  await protectImport(parts, `${service}/`, principal);
  await keepUndoPoint(parts, service, principal, 'data');
  // A remote device may begin only the volumes of an app that exists.
  if (record === undefined && stored?.holder !== node && isRemote(members.get(node)))
    await swapRecord(parts, service, { revision, value: emptySet(node) });
  const [undo = []] = await Array.fromAsync(
    streams.open(node, 'volumes.unpack-all', { service, volumes, takesOver }, { upload: body, signal }),
  );
  authority.record(principal, {
    code: 'VOLUME_MOVED',
    text: `the volumes of ${service} were imported on ${result.node}`,
  });
  await supersedeUndoPoints(parts, service, principal);
  return { ...result, undo };
}

function chooseHolder(parts: Parts, service: string, record: VolumeSet, preferred: string | undefined): string {
  if (isNodeSet(service)) {
    if (memberOf(parts, record.holder) === undefined) return newHolderOf(parts, service, preferred);
    const name = nameOf(parts, record.holder);
    throw refused(
      `${name} is offline`,
      inTerminal(`Bring it back, or run \`robonet node forget ${name}\` and replace it.`),
    );
  }
  const needsPool = volumesOfKind(record, 'replicated').length > 0;
  const isAble = (node: string): boolean =>
    isOnline(parts, node) &&
    memberOf(parts, node)?.access?.rights.work !== false &&
    (!needsPool || canReplicate(parts, node));
  if (preferred !== undefined && isAble(preferred)) return preferred;
  // A node becomes a candidate only some time after the restore has given it the secrets.
  const { candidates = record.standbys, allowed = [] } = parts.plans.get(service) ?? {};
  const chosen = [...candidates, ...allowed].find(isAble);
  if (chosen !== undefined) return chosen;
  throw refused(
    `no online node can run ${service} and hold its volumes`,
    inTerminal(
      `If it is tied to ${nameOf(parts, record.holder)}, run \`robonet backup restore ${service}\`. Otherwise run \`robonet node prepare NODE\`.`,
    ),
  );
}

/**
 * Throws unless the request has an archive for every needed volume. A volume that the service no longer uses may be
 * left out, if it still exists.
 */
function requireAll(parts: Parts, { service, volumes }: Request, record: VolumeSet, isLost: boolean): void {
  const used = servicePlanOf(parts, service)?.volumes ?? {};
  const needed = Object.keys(record.volumes).filter((name) => isLost || Object.hasOwn(used, name));
  const absent = needed.filter((name) => !volumes.some((volume) => volume.name === name));
  if (absent.length === 0) return;
  throw refused(
    `${service} also has the volume ${absent.join(', ')}, which would ${isLost ? 'be missing' : 'be from another time'}`,
    isLost
      ? inTerminal(
          `To go on without it, run \`robonet service stop ${service}\` and \`robonet volume remove ${service}\`, which deletes all copies, and restore again.`,
        )
      : `Choose a later backup, or name each volume, as in ${service}/${volumes[0]?.name ?? 'NAME'}.`,
  );
}
