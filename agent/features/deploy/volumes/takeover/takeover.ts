/** Continues the services of a node that its owner has declared switched off. */
import { forgetRemedy, pageOfNode } from '#agent/platform/health/common-remedies.ts';
import { advise, inTerminal, pageRemedy } from '#core/errors/advice.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { refused } from '../public/errors.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Takeover } from '../public/schemas.ts';
import { canMove } from '../holder/holder.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isAbsent, nameOf, type Parts } from '../sets/parts.ts';
import { usableCopies, whyNotUntied } from '../sets/placement.ts';
import { isEmpty } from '../public/records.ts';
import { isNodeSet } from '../public/node-sets.ts';
import { ageOfCopy } from './spare.ts';

export async function takeOverFrom(
  parts: Parts,
  sets: readonly LocalSet[],
  { node, dryRun }: { readonly node: string; readonly dryRun: boolean },
  principal: Principal,
): Promise<Takeover> {
  const { platform } = parts;
  const lost = platform.members.find(node);
  await requireOff(parts, lost);
  const result: Takeover = { moved: [], resumed: [], skipped: [] };
  for (const { service, record, guard, lease, self } of sets) {
    if (record.holder === self && guard.awaited(record, lease.isCurrent).includes(lost.aid)) {
      if (!dryRun) guard.onResponse(record, lost.aid, guard.supersededBy(record) === lost.aid);
      result.resumed.push(service);
    }
    if (record.holder !== lost.aid || isEmpty(record) || isNodeSet(service)) continue;
    const copies = await usableCopies(parts, service, record);
    const obstacles = await Promise.all(copies.map((each) => whyNotUntied(parts, service, each.node, principal)));
    const copy = copies[obstacles.indexOf(null)];
    if (copy === undefined || !canMove(record)) {
      const reason = canMove(record)
        ? obstacles.join('; ') || 'no reachable node that can run it has a copy'
        : 'it has a volume without copies';
      result.skipped.push({ service, reason });
      continue;
    }
    const to = nameOf(parts, copy.node);
    const move = { service, from: lost.name, to };
    if (dryRun) {
      const { at, behindMs } = ageOfCopy(parts, service, record, copy);
      result.moved.push({ ...move, lostSince: at, behindMs });
      continue;
    }
    const request = { service, epoch: record.epoch, isHolderOff: true };
    const lostSince = await platform.as(principal).rpc.call(copy.node, 'volumes.take-over', request);
    const text = `${lost.name} was declared off, and the volumes of ${service} were failed over to ${to}`;
    platform.authority.record(principal, { code: 'VOLUME_MOVED', text });
    result.moved.push({ ...move, lostSince });
  }
  return result;
}

/**
 * Throws unless the node is absent and nothing responds at its address. A pinned service outlives its agent, so a
 * machine that responds at all may still run it.
 */
export async function requireOff(parts: Parts, { aid, name, address }: NodeView): Promise<void> {
  if (!isAbsent(parts, aid))
    throw refused(
      `${name} is not known to be offline`,
      advise`To move its services, run ${pageRemedy(`node drain ${name}`, pageOfNode(name))}. If it has just failed, try again in a few seconds.`,
    );
  if (address !== null && (await parts.platform.node.probePort(address)) !== 'unreachable')
    throw refused(
      `a machine still answers at ${address}, so the services of ${name} may be running`,
      advise`Switch it off, or start its agent. If it was reinstalled, run ${forgetRemedy(name)}. ${inTerminal('If the mesh is read-only, that needs `robonet voters repair` first.')}`,
    );
}
