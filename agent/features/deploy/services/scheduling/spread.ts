/** Makes the moves that even out the nodes' memory, one app at a time. */
import { startApp, SPREAD_APPS } from '../public/remedies.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { interruptionByMove } from '#agent/features/cluster/holds/public/interruptions.ts';
import { resultOf } from '#agent/features/cluster/operations/public/client.ts';
import type { Api, ApiContext, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import { advise } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { unfitForGroup } from '#agent/features/deploy/volumes/public/address-group.ts';
import { awaitHealth } from '../status/await-health.ts';
import { needsCopy, spread } from '../placement/capacity.ts';
import { type SpreadMove, spreadMove } from '../public/schemas.ts';
import type { Parts } from '../cluster/parts.ts';
import type { App } from '../placement/place.ts';
import { isSelected } from '../cluster/nodes.ts';
import { closedAddressWarnings } from '../public/addresses.ts';
import { errors, refused } from '../public/errors.ts';
import { type PlannedMove, spreading } from '../public/operations.ts';
import { isGlobal, versionOf } from '../public/versions.ts';
import { KEYS, putPlacement } from '../records/records.ts';
import { conflict } from '../deployment/registry.ts';
import { listServices } from '../status/views.ts';
import { hasVolumes } from '../data/volume-link.ts';

type Move = Omit<PlannedMove, 'from' | 'to'>;
type Caller = Pick<ApiContext, 'principal' | 'signal'>;

/**
 * Plans and runs a spread for a client that has not signed an operation itself, and yields each move. The moves
 * continue if the client disconnects.
 */
export async function* spreadApps(
  parts: Parts,
  { only, dryRun }: ParsedInputOf<Api['services.spread']>,
  { principal, signal }: Caller,
): AsyncGenerator<SpreadMove, void> {
  const { platform, nodes, permissions, records } = parts;
  const chosen = only === undefined ? await planMoves(parts) : await planChosenMove(parts, only.name, only.to);
  const moves = chosen.map((move) => ({ ...move, from: nodes.nameOf(move.fromId), to: nodes.nameOf(move.toId) }));
  const planned = (move: PlannedMove): SpreadMove => {
    const from = move.fromId === move.toId ? undefined : nodes.find(move.fromId);
    const hasFolders = records.deploymentsOf(move.name).folderNode === move.fromId;
    const warnings = closedAddressWarnings(move.name, records.find(move.name).value.spec, from, hasFolders);
    return { ...move, warnings, state: 'planned' };
  };
  platform.policy.check(
    principal,
    moves.map(({ name }) => permissions.touchOf(name, 'move it')),
  );
  if (dryRun || moves.length === 0) return yield* moves.map(planned);
  const operations = await platform.use('operations');
  const { id } = await operations.start({ kind: spreading.name, input: { moves } }, principal);
  for await (const item of operations.follow(id, signal)) {
    if (item.kind === 'data') yield spreadMove.parse(item.data);
    if (item.kind === 'state' && item.operation.state !== 'running') resultOf(item.operation);
  }
}

/** Plans the moves of a spread. Only healthy apps move, and only to nodes that accept them. */
async function planMoves(parts: Parts): Promise<readonly Move[]> {
  await parts.volumes.connect();
  const views = await listServices(parts, undefined);
  const reports = parts.nodes.reports();
  const { hosts, apps } = parts.layouts.cluster();
  const restrict = async (app: App): Promise<App> => {
    const view = views.find(({ name }) => name === app.name);
    if (view?.state !== 'healthy') return { ...app, candidates: [] };
    const responses = await Promise.all(app.candidates.map(reports));
    return { ...app, candidates: app.candidates.filter((_, index) => responses[index]?.refusal === null) };
  };
  const moves = spread({ hosts, apps: await Promise.all(apps.map(restrict)) });
  return moves.map((move) => ({
    name: move.app.name,
    fromId: move.from.id,
    toId: move.to.id,
    needsCopy: needsCopy(move),
  }));
}

/**
 * Plans the move of one app to a node that the owner has chosen, together with the apps that share its address. If it
 * runs there, the move only makes that node its home, and there is no move if it is its home already.
 */
async function planChosenMove(
  { platform, records, nodes, layouts }: Parts,
  name: string,
  reference: string,
): Promise<readonly Move[]> {
  const { spec } = records.find(name).value;
  const to = platform.members.find(reference);
  const [replica, second] = nodes.replicasOf(name);
  const choose = `Choose its nodes with \`robonet app up --on NODE\`.`;
  if (isGlobal(spec)) throw refused(`${name} is global: each of its nodes runs its own copy`, choose);
  if (second !== undefined) throw refused(`${name} runs on several nodes`, choose);
  const isHome = (records.placementOf(name).home?.node ?? to.aid) === to.aid;
  if (replica?.node === to.aid) return isHome ? [] : [{ name, fromId: to.aid, toId: to.aid, needsCopy: false }];
  if (!isSelected(to, spec)) throw refused(`${name} is tied to ${nodes.withNames(spec).on.join(' or ')}`, choose);
  if (replica === undefined) throw refused(`${name} is not running`, advise`Run ${startApp(name)} first.`);
  if (!nodes.isOnline(replica.node))
    throw refused(`${nodes.nameOf(replica.node)} is offline`, `${name} moves by itself if that lasts.`);
  if (!hasVolumes(spec) && records.hasFolder(replica.node, name))
    throw refused(`${name} keeps data outside a volume on ${nodes.nameOf(replica.node)}`, 'Mount a volume there.');
  const why = await nodes.whyNone([to], name, spec, nodes.reports());
  if (why !== null) throw refused(`${name} cannot run on ${why}`, 'Remove the cause, or choose another node.');
  const group = layouts.groupOf(name);
  if (group?.nodes.includes(to.aid) === false) throw unfitForGroup(to.name, group);
  // The anchor moves first, because any other app would be moved back to it.
  return [...new Set([group?.anchor ?? name, ...(group?.apps ?? [])])].flatMap((each) => {
    const fromId = nodes.replicasOf(each)[0]?.node ?? to.aid;
    return fromId === to.aid ? [] : [{ name: each, fromId, toId: to.aid, needsCopy: false }];
  });
}

/** Carries out one planned move, and waits until the app is healthy. Safe to repeat. */
export async function moveApp(parts: Parts, move: PlannedMove, { principal, signal }: Caller): Promise<void> {
  const { platform, records, permissions } = parts;
  const { name, to, toId } = move;
  await records.definitions.get(name);
  const { spec } = records.find(name).value;
  const version = versionOf(spec);
  // Check the rights again, because a member may have written the operation's input itself.
  platform.policy.check(principal, [permissions.touchOf(name, 'move it')]);
  if (hasVolumes(spec)) await platform.as(principal).api.call('volumes.move', { volume: name, to: toId }, { signal });
  else if (move.fromId === toId) await reassign(parts, move);
  else {
    const holds = await platform.use('holds');
    await holds.wait(move.fromId, interruptionByMove(name), { signal });
    await reassign(parts, move);
  }
  const cause = await awaitHealth(parts, name, version, signal);
  if (cause !== null)
    throw new Fault(errors.serviceUnhealthy, `${name} does not run after its move to ${to}: ${cause}`, {
      effect: 'No further app was moved.',
      ...advise`Read ${remedy('reads', `service logs ${name}`, ['services.logs', { name }], { role: 'user' })}.`,
    });
}

/**
 * Moves a replica without volumes by editing its placement, and makes the new node its home. The scheduler then leaves
 * it there, as on any node that can run it.
 */
async function reassign({ platform, records }: Parts, { name, from, fromId, toId }: PlannedMove): Promise<void> {
  const stored = await records.placements.get(name);
  const hosts = stored?.value.replicas.map(({ node }) => node) ?? [];
  if (hosts.includes(toId) && !hosts.includes(fromId)) return;
  const stays = fromId === toId;
  // The published list of folders can be minutes old.
  const folders = stays ? [] : await platform.rpc.call(fromId, 'services.folders', {});
  if (stored === undefined || !hosts.includes(fromId) || (hosts.includes(toId) && !stays)) throw conflict(name);
  if (folders.some((folder) => folder.name === name))
    throw new Fault(errors.serviceDefinitionRefused, `${name} has begun to keep data outside a volume on ${from}`, {
      effect: 'It stays there, and no further app was moved.',
      ...advise`Run ${SPREAD_APPS} again.`,
    });
  const { home } = stored.value;
  const replicas = stored.value.replicas.map((each) => (each.node === fromId ? { ...each, node: toId } : each));
  const { succeeded } = await platform.store.transact({
    checks: [{ kind: 'revision', key: KEYS.placements + name, equals: stored.revision }],
    writes: [
      putPlacement(name, { ...stored.value, replicas, ...(home && { home: { node: toId } }) }, records.keyOf(name)),
    ],
  });
  if (!succeeded) throw conflict(name);
}
