/** The store's status, problems and metrics. */
import { acceptance } from '#agent/features/cluster/status/public/risks.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import type { Problem, Sample } from '#agent/platform/feature.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { NodeStatus, StoreStatus } from './contract.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import type { StorageNode, Unlocked } from './engine/storage-node.ts';

/** Damage stays a problem for this long after it was found. */
const DAMAGE_SHOWN_MS = 7 * 86_400_000;
const NO_REPORT = {
  hasKey: false,
  disk: '',
  usedBytes: 0,
  freeBytes: 0,
  writtenTodayBytes: 0,
  dailyBytesMax: null,
  damaged: 0,
  damagedAt: null,
};

const totalsCache = new WeakMap<Unlocked, Pick<StoreStatus, 'objects' | 'bytes' | 'conflicts'> & { seq: number }>();

const SCRUB = remedy('repairs', 'store scrub', ['objects.scrub', {}], { role: 'user' });
/** A scrub cannot repair an object that has no reachable copy. It only names it. */
const LIST_UNREADABLE = { ...SCRUB, effect: 'reads' } as const;
const SHOW = remedy('reads', 'store status', ['objects.status', {}]);

/** The status without the sums that take a pass over all old versions. */
type BasicStatus = Omit<StoreStatus, keyof Freeable>;
type Freeable = Pick<StoreStatus, 'oldVersions' | 'purged' | 'uploads'>;

const FREEABLE_VALID_MS = 10_000;
const freeableCache = new WeakMap<Unlocked, Freeable & { at: number }>();

export function emptyStatus(copies: number): StoreStatus {
  const unused = { versions: 0, bytes: 0 };
  const none = { objects: 0, bytes: 0, degraded: 0, unavailable: 0, pendingBytes: 0, conflicts: 0 };
  return {
    ...none,
    complete: true,
    oldVersions: unused,
    purged: unused,
    uploads: unused,
    copiesWanted: copies,
    copiesNow: copies,
    settled: true,
    waitingFor: [],
    nodes: [],
  };
}

export function fullStatusOf(node: Unlocked): StoreStatus {
  return { ...statusOf(node), ...freeableOf(node) };
}

function freeableOf(node: Unlocked): Freeable {
  const { old, uploads } = node.catalog.usage();
  const expired = node.trash.totals(false);
  const oldVersions = { versions: old.versions + expired.versions, bytes: old.bytes + expired.bytes };
  return { oldVersions, purged: node.trash.totals(true), uploads };
}

/**
 * Returns the amounts of data that could be freed, cached briefly because problems are read often and these sums are
 * slow.
 */
export function recentFreeableOf(node: Unlocked, mono: number): Freeable {
  let cached = freeableCache.get(node);
  if (cached === undefined || mono - cached.at > FREEABLE_VALID_MS) {
    cached = { at: mono, ...freeableOf(node) };
    freeableCache.set(node, cached);
  }
  return cached;
}

function spaceAdvice(
  { oldVersions, purged, uploads }: Freeable,
  { name, usedBytes, unreferencedBytes, shortage }: NodeStatus,
): Advice | string {
  const sizes = [
    ['old-versions', oldVersions.bytes],
    ['purged', purged.bytes],
    ['uploads', uploads.bytes],
    ['unreferenced', unreferencedBytes],
  ] as const;
  const [what, bytes] = sizes.reduce((largest, each) => (each[1] > largest[1] ? each : largest));
  if (shortage?.isAtCapacity === false && shortage.otherBytes > usedBytes && bytes < shortage.bytes)
    return `Free at least ${formatBytes(shortage.bytes)} of other files on that disk of ${name}, or move its store to another of the disks that \`robonet store disk --on ${name}\` lists.`;
  if (shortage?.isAtCapacity === true && bytes < shortage.bytes)
    return `Raise the setting \`objects.capacity\` by at least ${formatBytes(shortage.bytes)} with \`robonet config set\`, or delete objects and prune their old versions.`;
  const words = `store prune --${what}`;
  const call = what === 'unreferenced' ? null : (['objects.free', { what }] as const);
  const prune = remedy('discards', words, call, { role: 'admin-key' });
  const cure = bytes === 0 ? 'delete objects and prune their old versions' : advise`free the most with ${prune}`;
  return advise`See what uses the space with ${SHOW}, and ${cure}; or ${shortage?.isAtCapacity === true ? 'raise that setting' : 'add a node or a disk'}.`;
}

export function statusOf(node: Unlocked): BasicStatus {
  const { env, cluster, catalog, log, repair } = node;
  let totals = totalsCache.get(node);
  if (totals?.seq !== log.durableSeq) {
    totals = {
      seq: log.durableSeq,
      ...catalog.totals(),
      conflicts: catalog.conflictCopies(LIMITS.pageEntriesMax).length,
    };
    totalsCache.set(node, totals);
  }
  const { objects, bytes, conflicts } = totals;
  const copiesWanted = cluster.copiesWanted();
  const { degraded, unavailable } = repair.shortfall();
  const formerHolders = cluster.formerHolders();
  const isShortOfNodes = cluster.reachable().filter(({ isGateway }) => !isGateway).length < copiesWanted;
  return {
    complete: cluster.peer(env.self).report?.index === 'complete',
    objects,
    bytes,
    conflicts,
    copiesWanted,
    copiesNow: Math.min(copiesWanted, cluster.accepting().length),
    degraded: isShortOfNodes ? Math.max(objects, degraded) : degraded,
    unavailable,
    pendingBytes: repair.isSettled ? 0 : repair.pendingBytes,
    settled: repair.isSettled,
    waitingFor: cluster.inGrace().map(({ name }) => name),
    nodes: env
      .members()
      .filter(({ id, isGateway }) => !isGateway || formerHolders.includes(id))
      .map(({ id, name, isDraining }): NodeStatus => {
        const { report, absentSince } = cluster.peer(id);
        const { hasKey, disk, usedBytes, freeBytes, writtenTodayBytes, dailyBytesMax, damaged, damagedAt } =
          report ?? NO_REPORT;
        const state = absentSince !== null || report === undefined ? 'offline' : isDraining ? 'draining' : report.state;
        const complete = (report?.index ?? 'complete') === 'complete';
        const unreferencedBytes = report?.unreferencedBytes ?? 0;
        const space = { usedBytes, freeBytes, ...(report?.shortage && { shortage: report.shortage }) };
        return {
          aid: id,
          name,
          state,
          complete,
          unreferencedBytes,
          hasKey,
          disk,
          ...space,
          writtenTodayBytes,
          dailyBytesMax,
          damaged,
          damagedAt,
        };
      })
      .sort((a, b) => a.name.localeCompare(b.name)),
  };
}

function degradedText(nodes: BasicStatus['nodes'], copiesWanted: number): string {
  const offline = nodes.filter(({ state }) => state === 'offline').map(({ name }) => name);
  const reachable = nodes.length - offline.length;
  if (offline.length === 0 || reachable >= copiesWanted) return `some files have fewer than ${copiesWanted} copies`;
  return `files have at most ${reachable} of ${copiesWanted} copies until ${offline.join(' and ')} ${offline.length === 1 ? 'returns' : 'return'}`;
}

export function problemsOf(
  { nodes, objects, degraded, unavailable, copiesWanted }: BasicStatus,
  now: number,
  freeable: () => Freeable,
  offline: readonly string[] = [],
): Problem[] {
  const dependsOn = offline.map((node) => fact('online', node));
  const problems = nodes.flatMap((node) => diskProblems(node, now, () => spaceAdvice(freeable(), node)));
  if (unavailable > 0)
    problems.push({
      code: 'OBJECT_REDUNDANCY',
      severity: 'critical',
      text: `${counted(unavailable, 'stored version')} cannot be read`,
      dependsOn,
      ...advise`Start the nodes that ${SHOW} shows as offline; ${LIST_UNREADABLE} names the objects. ${inTerminal('If the data is lost, restore it from a backup with the option `--missing` of `robonet backup restore`; lost old versions count until they expire or are pruned.')}`,
    });
  else if (degraded > 0)
    problems.push({
      code: 'OBJECT_REDUNDANCY',
      severity: 'warning',
      text: degradedText(nodes, copiesWanted) + (objects === 0 ? ' (only internal files and old versions)' : ''),
      dependsOn,
      ...advise`See ${SHOW}.`,
    });
  const keyHolders = nodes.filter(({ hasKey }) => hasKey);
  if (objects > 0 && nodes.length > 1 && keyHolders.length === 1 && nodes.every(({ state }) => state !== 'offline'))
    problems.push({
      code: 'OBJECT_KEY',
      severity: 'notice',
      text: `only ${keyHolders[0]?.name} has the store's key`,
      ...advise`Save it with ${remedy('reads', 'store key', ['objects.key', {}], { role: 'admin', node: keyHolders[0]?.name ?? null })}, and verify the nodes that you trust; ${inTerminal('`robonet node verify --help`')} shows how.`,
    });
  // Every node with the key sees the same, including the disks of nodes without it.
  return problems.map((problem) => ({ ...problem, scope: 'mesh' }));
}

/** The members that this node cannot ask now. */
export function unreachable({ cluster }: StorageNode): string[] {
  return cluster.unreachable().map(({ name }) => name);
}

export function indexProblem(node: string, waitingFor: readonly string[], isWorking: boolean): Problem {
  const text = "the store's index is incomplete, so this node lists and deletes nothing";
  const giveUp = remedy('discards', 'store rebuild --accept-loss', ['objects.rebuild', { node, acceptLoss: true }], {
    node,
    assumesOff: waitingFor,
  });
  if (waitingFor.length > 0)
    return {
      code: 'OBJECT_INDEX',
      severity: 'warning',
      text: `${text}; it waits for ${waitingFor.join(', ')}`,
      ...advise`Start one of them. If they are gone for good, run ${giveUp}.`,
    };
  if (isWorking)
    return {
      code: 'OBJECT_INDEX',
      severity: 'warning',
      text: `${text}; it is being rebuilt`,
      next: 'Wait, or use another node.',
    };
  const advice = advise`Put the index back if you have it. Otherwise run ${giveUp}, and restore what is missing from a backup.`;
  return { code: 'OBJECT_INDEX', severity: 'critical', text: `${text}; no node has a complete copy`, ...advice };
}

function whyFull({ disk, usedBytes, shortage }: NodeStatus): string {
  if (shortage === undefined) return '';
  if (shortage.isAtCapacity) return `: its ${formatBytes(usedBytes)} have reached the setting objects.capacity`;
  return `: ${disk} has ${formatBytes(usedBytes)}, and its disk ${formatBytes(shortage.otherBytes)} of other files`;
}

function diskProblems(node: NodeStatus, now: number, advice: () => Advice | string): Problem[] {
  const { name, state, disk, dailyBytesMax, damaged, damagedAt } = node;
  const problems: Problem[] = [];
  const add = (severity: Problem['severity'], text: string, next: Advice | string): number =>
    problems.push({ code: 'OBJECT_DISK', subject: name, severity, text, ...advise`${next}` });
  if (state === 'full' || state === 'overfull')
    add('warning', `${name} is full and takes no more stored data${whyFull(node)}`, advice());
  if (state === 'read-only')
    add('warning', `${name} cannot write to ${disk}; its data is copied to other nodes`, 'Check or replace the disk.');
  if (state === 'budget')
    add(
      'notice',
      `${name} has used its daily write budget of ${formatBytes(dailyBytesMax ?? 0)} and takes no more stored data until midnight UTC`,
      inTerminal('To raise it, change the setting `objects.daily_writes` with `robonet config set`.'),
    );
  if (damagedAt !== null && now - damagedAt < DAMAGE_SHOWN_MS)
    problems.push({
      code: 'OBJECT_DAMAGED',
      subject: name,
      severity: 'warning',
      text: `${counted(damaged, 'damaged copy', 'damaged copies')} found on ${name} in ${disk}`,
      risks: [`${counted(damaged, 'damaged copy', 'damaged copies')} on ${name}`],
      ...advise`Run ${SCRUB}. If the number grows, replace the disk. This report ends 7 days after the last damage, or with ${acceptance('OBJECT_DAMAGED')}.`,
    });
  return problems;
}

export function metricsOf(node: StorageNode): Sample[] {
  const sample = (name: string, help: string, value: number): Sample => ({
    name: `robonet_objects_${name}`,
    help,
    value,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
  });
  const report = node.report();
  const own = [
    sample('held_bytes', 'Chunk bytes on this node.', report.usedBytes),
    sample('free_bytes', 'Bytes that the store may still use on this node.', report.freeBytes),
    sample('written_today_bytes', 'Chunk bytes written on this node since midnight UTC.', report.writtenTodayBytes),
    sample('damaged_total', 'Damaged copies found on this node.', report.damaged),
  ];
  if (node.unlocked === undefined) return own;
  const status = statusOf(node.unlocked);
  return [
    ...own,
    sample('current', 'Objects in the store.', status.objects),
    sample('current_bytes', 'Size of all objects in the store.', status.bytes),
    sample('degraded', 'Versions with fewer copies than wanted.', status.degraded),
    sample('unavailable', 'Versions with a part that no reachable node holds.', status.unavailable),
    sample('repair_pending_bytes', 'Bytes that repair and rebalancing still have to copy.', status.pendingBytes),
    sample(
      'repair_bytes_total',
      'Bytes that this node has copied for repair and rebalancing.',
      node.unlocked.repair.copiedBytes,
    ),
  ];
}
