/** Works out the change that a request amounts to, and whether it needs a rollout. */
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { entriesOf, flatten, type Values } from '#agent/platform/config/values.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { isNodeName, nameKey, reservedNameFault } from '#mesh/admission/names.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { invalid, loadCatalog } from './public/catalog.ts';
import type { ChangeRequest } from './contract.ts';
import { errors } from './public/errors.ts';
import { changesIn, entriesAt, fold, latestVersion, slotOf } from './history.ts';
import { overlayOf, resolve } from './layers.ts';
import { CONFIG_LIMITS as LIMITS } from './public/limits.ts';
import type { Assignment, Change, Edit, Entry, History } from './public/records.ts';
import { assignmentOf, restoration } from './requested-edits.ts';
import { showValue } from './public/diff-lines.ts';
import { viewSettings } from './views.ts';
import { stagesOf } from '#agent/platform/control/stages.ts';
import type { NodeEdit } from '#agent/platform/inventory/node-edit.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

/** The settings that can cut a node off the network. Changes to them are always staged. */
const NETWORK_KEYS: readonly string[] = ['port', 'interfaces', 'discovery', 'peers'];

/** Validates a request, and returns the change that it amounts to, or null if nothing would change. */
export async function planChange(platform: Platform, history: History, request: ChangeRequest): Promise<Change | null> {
  const version = latestVersion(history) + 1;
  if ((request.ifVersion ?? version) !== version)
    throw new Fault(errors.configChangeConflicts, 'the configuration has changed since the preview');
  const before = entriesAt(history);
  const restored = request.restore === undefined ? undefined : await restoration(platform, request.restore, before);
  const target = request.rollBackTo === undefined ? undefined : rollbackTarget(history, request.rollBackTo);
  const requested = await Promise.all(request.edits.map(async (edit) => assignmentOf(platform, edit, before)));
  const edits = difference(history, before, [
    ...before
      .filter(({ key }) => target !== undefined || (request.prune && key !== 'name'))
      .map(({ scope, key }) => ({ scope, key })),
    ...(target === undefined ? [] : entriesAt(history, target)),
    ...(await overrideLocal(platform, before, [...(restored?.assignments ?? []), ...requested])),
  ]);
  const [running] = changesIn(history, 'running');
  const cancels =
    running !== undefined && target !== undefined && running.version > target ? running.version : undefined;
  if (edits.length === 0 && cancels === undefined) {
    refuseOverlap(running, requested, false);
    return null;
  }
  const after = fold(before, [{ version, edits }]);
  checkNames(
    platform.members.list().filter(({ aid }) => aid !== restored?.formerAid),
    edits,
    after,
  );
  checkReservedNames(platform.members.list(), requested);
  await checkMaps(platform, edits, after);
  const rollout = await planRollout(platform, request, { edits, before, after });
  if (cancels === undefined) refuseOverlap(running, edits, rollout !== undefined);
  const by = `${request.by} via ${platform.members.self().name}`;
  const reason = request.reason || (target === undefined ? '' : `roll back to version ${target}`);
  const change = {
    version,
    id: randomUUID(),
    at: platform.clock.now().wall,
    by,
    reason,
    edits,
    rollout,
    cancels,
    restores: restored?.formerAid,
  };
  if (Buffer.byteLength(JSON.stringify(change)) > LIMITS.changeBytesMax)
    throw invalid(`the change is larger than ${LIMITS.changeBytesMax / 1024} KiB`, 'Split it into several changes.');
  return change;
}

/** Returns the settings that a change would give each node. The file of an offline or remote node is taken as last seen. */
export async function nodeEditsOf(platform: Platform, history: History, change: Change): Promise<readonly NodeEdit[]> {
  const before = entriesAt(history);
  const after = fold(before, [change]);
  const members = platform.members.list();
  const valuesOf = (entries: readonly Entry[], aid: string, local: Values): Values => ({
    ...local,
    ...overlayOf(resolve(entries, { aid, local })),
  });
  const changedOn = (member: NodeView, local = lastKnownLocal(member, before)): Values => {
    const present = valuesOf(before, member.aid, local);
    const wanted = valuesOf(after, member.aid, local);
    const keys = Object.keys({ ...present, ...wanted }).filter((key) => !isDeepStrictEqual(present[key], wanted[key]));
    return Object.fromEntries(keys.map((key) => [key, wanted[key] ?? null]));
  };
  const isAffected = (member: NodeView): boolean => Object.keys(changedOn(member)).length > 0;
  const locals = await localValues(
    platform,
    platform.members.online().filter((each) => !isRemote(each) && isAffected(each)),
  );
  return members
    .map((member) => ({ node: member.aid, settings: changedOn(member, locals.get(`node:${member.aid}`)) }))
    .filter(({ settings }) => Object.keys(settings).length > 0);
}

/** Returns what a node's config.yaml is known to set: the labels that it announces, and what its layer overrides. */
function lastKnownLocal({ aid, capabilities }: NodeView, entries: readonly Entry[]): Values {
  const own = entries.filter(({ scope }) => scope === `node:${aid}`);
  const overridden = Object.fromEntries(own.map(({ key, overrides }) => [key, overrides]));
  return flatten({ ...flatten({ labels: capabilities?.labels }), ...overridden });
}

function rollbackTarget(history: History, wanted: number | 'previous'): number {
  const oldest = (history.changes[0]?.version ?? 1) - 1;
  const latest = latestVersion(history);
  const last = changesIn(history, 'applied', 'running').findLast(({ edits }) => edits.length > 0);
  if (wanted === 'previous') return last === undefined ? latest : last.version - 1;
  if (wanted < oldest || wanted > latest)
    throw invalid(
      `there is no version ${wanted}; expected ${oldest} to ${latest}`,
      advise`See ${listing('config history')}.`,
    );
  return wanted;
}

function refuseOverlap(running: Change | undefined, edits: readonly Assignment[], isStaged: boolean): void {
  if (running === undefined || !(isStaged || running.edits.some(({ key }) => edits.some((edit) => edit.key === key))))
    return;
  throw new Fault(errors.configChangeConflicts, `version ${running.version} is still being rolled out`, {
    next: inTerminal(`Wait for it, or cancel it with \`robonet config rollback ${running.version - 1}\`.`),
  });
}

/**
 * Returns the edits that `wanted` makes to the present entries; the last assignment to a scope and key counts.
 * Repeating a value that a node reverted is an edit, so that the node tries again.
 */
function difference({ reports }: History, entries: readonly Entry[], wanted: readonly Assignment[]): Edit[] {
  const current = new Map(entries.map((entry) => [slotOf(entry), entry]));
  return [...new Map(wanted.map((each) => [slotOf(each), each]))].flatMap(
    ([slot, { scope, key, value, overrides }]) => {
      const old = current.get(slot);
      const wasReverted = reports.some(({ version, failure }) => version === old?.version && failure !== null);
      return isDeepStrictEqual([old?.value, old?.overrides], [value, overrides]) && !wasReverted
        ? []
        : [{ scope, key, value, overrides, previous: old?.value }];
    },
  );
}

/**
 * Returns what config.yaml sets on each of these nodes, keyed by the scope `node:ID`. Nodes that do not respond are
 * left out.
 */
async function localValues({ rpc }: Platform, nodes: readonly NodeView[]): Promise<ReadonlyMap<string, Values>> {
  const values = new Map<string, Values>();
  await Promise.all(
    nodes.map(async ({ aid }) => {
      try {
        values.set(`node:${aid}`, await rpc.call(aid, 'config.local', {}, { timeoutMs: LIMITS.answerMsMax }));
      } catch (error) {
        if (!isFault(error)) throw error;
      }
    }),
  );
  return values;
}

/**
 * Records in each node assignment the config.yaml value that it overrides. A node's layer replaces the value that the
 * file has now, but not a later edit of the file.
 */
async function overrideLocal(
  platform: Platform,
  entries: readonly Entry[],
  assignments: readonly Assignment[],
): Promise<readonly Assignment[]> {
  const { members } = platform;
  const locals = await localValues(
    platform,
    members.online().filter(({ aid }) => assignments.some(({ scope }) => scope === `node:${aid}`)),
  );
  return assignments.map((assignment) => {
    const { scope, key, value } = assignment;
    const member = members.list().find(({ aid }) => scope === `node:${aid}`);
    if (member === undefined || value === undefined) return assignment;
    const old = entries.find((entry) => slotOf(entry) === slotOf(assignment));
    const lastKnown =
      old === undefined
        ? flatten({ name: member.name, labels: member.capabilities?.labels })
        : { [key]: old.overrides };
    const overrides = (locals.get(scope) ?? lastKnown)[key];
    return value === null && overrides === undefined ? { scope, key } : { ...assignment, overrides };
  });
}

function checkNames(members: readonly NodeView[], edits: readonly Edit[], after: readonly Entry[]): void {
  for (const { scope, key, value } of edits) {
    if (key !== 'name' || typeof value !== 'string') continue;
    if (!isNodeName(value))
      throw invalid(
        `name: "${value}" is not allowed; expected a name that ends with a letter or digit and is not a fingerprint`,
      );
    const namesOf = ({ aid, name }: NodeView): unknown[] => [
      name,
      after.find((entry) => entry.scope === `node:${aid}` && entry.key === 'name')?.value,
    ];
    const holder = members.find(
      (member) =>
        scope !== `node:${member.aid}` &&
        namesOf(member).some((name) => typeof name === 'string' && nameKey(name) === nameKey(value)),
    );
    if (holder !== undefined)
      throw invalid(
        `name: ${value} is taken by ${holder.fingerprint}`,
        'Choose another name, or rename or forget that node first.',
      );
  }
}

function checkReservedNames(members: readonly NodeView[], requested: readonly Assignment[]): void {
  for (const { scope, key, value } of requested) {
    if (key !== 'name' || typeof value !== 'string') continue;
    const isPresentName = members.some(({ aid, name }) => scope === `node:${aid}` && nameKey(name) === nameKey(value));
    const fault = reservedNameFault(value);
    if (fault !== undefined && !isPresentName) throw invalid(fault, `Choose another name, such as ${value}-1.`);
  }
}

/** Throws if an edited map setting breaks a rule about the whole map, such as its size, in any edited layer. */
async function checkMaps({ features }: Platform, edits: readonly Edit[], after: readonly Entry[]): Promise<void> {
  const within = (name: string): readonly Edit[] =>
    edits.filter(({ key, value }) => key.startsWith(`${name}.`) && value !== undefined);
  for (const { name, schema, entrySchema } of await loadCatalog(
    features.filter((feature) => within(feature.name).length > 0),
  ))
    for (const scope of new Set(entrySchema === null ? [] : within(name).map((edit) => edit.scope))) {
      const layer = Object.fromEntries(
        after.filter((entry) => entry.scope === scope).map(({ key, value }) => [key, value]),
      );
      if (!schema.safeParse(entriesOf(layer, name)).success)
        throw invalid(`${name}: these entries are not allowed together; expected ${schema.description ?? 'fewer'}`);
    }
}

interface Difference {
  readonly edits: readonly Edit[];
  readonly before: readonly Entry[];
  readonly after: readonly Entry[];
}

async function planRollout(
  platform: Platform,
  { staged }: ChangeRequest,
  { edits, before, after }: Difference,
): Promise<Change['rollout']> {
  const networkLabels = after
    .filter(({ key }) => NETWORK_KEYS.includes(key))
    .map(({ scope }) => scope.replace(/^label:([^=]+)=.*/, 'labels.$1'));
  if (staged === undefined && !edits.some(({ key }) => NETWORK_KEYS.includes(key) || networkLabels.includes(key)))
    return undefined;
  const online = platform.members.online().filter(({ self, access }) => self || access?.rights.own === true);
  const locals = await localValues(platform, online);
  const affected = online.filter(({ aid }) => {
    const local = locals.get(`node:${aid}`);
    return (
      local !== undefined &&
      !isDeepStrictEqual(overlayOf(resolve(before, { aid, local })), overlayOf(resolve(after, { aid, local })))
    );
  });
  const canary = staged?.canary === undefined ? undefined : platform.members.find(staged.canary);
  if (canary !== undefined && !affected.some(({ aid }) => aid === canary.aid))
    throw invalid(
      `${canary.name} cannot be the canary: ${whyUnaffected(platform, canary, locals.get(`node:${canary.aid}`), { edits, before, after })}`,
      inTerminal('Choose another node, or leave out --canary.'),
    );
  // The nodes that the mesh and this command depend on go last.
  const rank = ({ aid, self, leader, voter }: NodeView): number =>
    aid === canary?.aid ? -1 : Number(voter) + Number(leader) + 2 * Number(self);
  const order = affected.toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
  return { stages: stagesOf(order.map(({ aid }) => aid)), soakMs: staged?.soakMs ?? 0, check: staged?.check };
}

function whyUnaffected(
  { members }: Platform,
  node: NodeView,
  local: Values | undefined,
  { edits, after }: Difference,
): string {
  if (local === undefined)
    return node.liveness === 'up' && node.access?.rights.own === false ? 'it may not run tasks yet' : 'it is offline';
  const values = viewSettings({}, resolve(after, { aid: node.aid, local }), members.list());
  const value = values.find(({ key }) => edits.some((edit) => edit.key === key));
  if (value === undefined) return 'the change is for other nodes';
  return `its ${value.key} stays ${showValue(value.value)}, from ${value.source === 'config.yaml' ? value.source : `the ${value.source} layer`}`;
}
