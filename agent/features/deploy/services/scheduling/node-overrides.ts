/**
 * Pins or stops a global service on one node. The placement stores that setting, so it survives updates and ends with
 * the service.
 */
import { serviceDetails } from '#agent/platform/health/common-remedies.ts';
import { advise } from '#core/errors/advice.ts';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Parts } from '../cluster/parts.ts';
import { refused } from '../public/errors.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { isGlobal } from '../public/versions.ts';
import { KEYS, type Placement, putPlacement, UNPLACED } from '../records/records.ts';

type Request = ParsedInputOf<Api['services.set-on-node']>;

/** The most attempts to write the placement, which the scheduler also writes. */
const TRIES_MAX = 5;

export async function setOnNode(
  parts: Parts,
  request: Request,
  by: Principal,
): Promise<OutputOf<Api['services.set-on-node']>> {
  const { platform, records } = parts;
  const { name, dryRun } = request;
  if (!isGlobal(records.find(name).value.spec))
    throw refused(`${name} is not global, so its nodes cannot differ`, 'Choose its nodes with `on` under x-robonet.');
  const node = platform.members.find(request.node);
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const { value = UNPLACED, revision = 0 } = (await records.placements.get(name)) ?? {};
    const next = withOverride(value, node, request);
    const { succeeded } = await platform.store.as(by).transact({
      checks: [{ kind: 'revision', key: KEYS.placements + name, equals: revision }],
      writes: [putPlacement(name, next, records.keyOf(name))],
      dryRun,
    });
    if (succeeded) return { node: node.name, aid: node.aid, pinned: next.pinned?.[node.aid] ?? null };
  }
  throw refused(`the nodes of ${name} keep changing`, 'Try again.');
}

function withOverride(before: Placement, node: NodeView, { name, isPinned, isStopped }: Request): Placement {
  const { aid } = node;
  const pinned = new Map(Object.entries(before.pinned ?? {}));
  const stoppedOn = new Set(before.stoppedOn);
  const version = before.replicas.find((replica) => replica.node === aid)?.version ?? pinned.get(aid);
  if (version === undefined && (isPinned === true || !stoppedOn.has(aid)))
    throw refused(`${name} does not run on ${node.name}`, advise`See ${serviceDetails(name)}.`);
  if (isPinned === true && version !== undefined) pinned.set(aid, version);
  if (isPinned === false) pinned.delete(aid);
  if (isStopped === true) stoppedOn.add(aid);
  if (isStopped === false) stoppedOn.delete(aid);
  const specs = Array.from(new Set(pinned.values()), (each) => before.versions[each]);
  if (isPinned === true && specs.length > 1 && JSON.stringify(specs).length > LIMITS.storedSpecBytesMax)
    throw refused(`too many versions of ${name} are pinned`, 'Unpin the nodes of one of them.');
  return { ...before, pinned: Object.fromEntries(pinned), stoppedOn: [...stoppedOn] };
}
