/** What the scene holds, read from the nodes' stores and disks and not through the methods under test. */
import { readdirSync } from 'node:fs';
import { unpack } from '#agent/platform/codec/payload.ts';
import { platformOf } from './callers.ts';
import { APPS } from './example.ts';
import { BACKUP, type Scene } from './scene.ts';

/** By a name that `model.ts` classifies. */
export type Facts = Map<string, string>;

/** What agents write by themselves: who made a change, each node's reports, copies of definitions for runs, crashed plugins and the reports of drills. */
const BOOKKEEPING =
  /^(?:store|kv-operator|members\/trusted)\/|^\w+\/nodes\/|\/changed-by\/|^workflows\/trusted\/definitions|^plugins\/disabled|^drills\/reports/;

const MAIN_NODES = ['a', 'b', 'c'];

const BACKUP_FOLDERS = ['generations', 'mesh/generations', 'volumes/generations', 'restic/volumes/snapshots'];

const storeFacts = new WeakMap<object, [string, string]>();

function factOf({ key, value }): [string, string] {
  if (key.startsWith('images/trusted/images/')) {
    const { tags } = unpack(value.subarray());
    return [`image ${key.slice(-8)} ${tags.join()}`, 'stored'];
  }
  if (key.startsWith('volumes/trusted/sets/')) {
    const { epoch, holder, volumes, loss, isPaused, policy } = unpack(value.subarray());
    return [`store ${key}`, JSON.stringify({ epoch, holder, volumes, loss, isPaused, policy })];
  }
  return [`store ${key}`, Buffer.from(value).toString('latin1')];
}

/** The leader raises and updates the alert about a spare node that the scene has switched off, whichever call is being tried. */
function isAlertOfSpareNode({ key, value }): boolean {
  if (!key.startsWith('alerts/trusted/alerts/')) return false;
  const { rule, nodes, acknowledgedBy } = unpack(value.subarray());
  return rule === 'node-down' && acknowledgedBy === null && !nodes.some(({ name }) => MAIN_NODES.includes(name));
}

function* ofStore({ store }): Iterable<[string, string]> {
  for (const entry of store.local.list('').entries)
    if (entry.lease === 0 && !BOOKKEEPING.test(entry.key) && !isAlertOfSpareNode(entry)) {
      if (!storeFacts.has(entry)) storeFacts.set(entry, factOf(entry));
      yield storeFacts.get(entry)!;
    }
}

function* ofMesh(node): Iterable<[string, string]> {
  const { nodes, barred } = node.status();
  for (const { name, voter, access, rotation, capabilities } of nodes) {
    yield [
      `${MAIN_NODES.includes(name) ? 'mesh' : 'spare'} member ${name}`,
      JSON.stringify([voter, access?.grants, capabilities?.drain]),
    ];
    yield [`key of ${name}`, String(rotation)];
  }
  yield ['mesh bans', String(barred.length)];
  const { admission, rights, commands } = node.policy();
  yield ['mesh policy', [admission, rights, ...commands.map(({ set, needed }) => set && needed)].join()];
}

function* ofApps(scene: Scene): Iterable<[string, string]> {
  for (const app of [...APPS, 'diary']) {
    const files = scene.files(app);
    yield [`node of ${app}`, String(scene.holder(app))];
    yield [`files of ${app}`, JSON.stringify(files?.list().map((path) => [path, files.read(path)]))];
  }
}

export function factsOf(scene: Scene): Promise<Facts> {
  const a = scene.machine('a');
  return a.inAgent(async ({ node }) => {
    const facts: Facts = new Map([...ofStore(node), ...ofMesh(node), ...ofApps(scene), ...scene.counts]);
    scene.platform ??= platformOf(a, 's3');
    const { api, use } = scene.platform;
    const objects = await (await use('objects')).open();
    for (const { name, version } of objects.list({ prefix: '', after: '', delimiter: '', limit: 1_000 }).objects)
      facts.set(`object ${name}`, version);
    facts.set('mesh network and clock of a', JSON.stringify([a.network.requestedTrial, a.wallOffsetMs]));
    facts.set('mesh operators', JSON.stringify(await api.call('approvals.operators', {})));
    for (const { tokenId, standing } of await node.invitations()) facts.set(`invitation ${tokenId}`, standing);
    for (const [path, archive] of a.workloads.hostFolders)
      if (path.startsWith('/srv/')) facts.set(`host path ${path}`, String(archive.length));
    for (const folder of BACKUP_FOLDERS)
      for (const name of readdirSync(`${BACKUP}/${folder}`)) facts.set(`backup ${folder}/${name}`, 'stored');
    return facts;
  });
}

export function changesBetween(before: Facts, after: Facts): string[] {
  const changed = [...after.keys()].filter((name) => before.get(name) !== after.get(name));
  return [...changed, ...before.keys().filter((name) => !after.has(name))];
}

/** The names of the planted data that no member's disk holds, in a volume or a snapshot. */
export function lostData(scene: Scene): string[] {
  const texts = new Set<string>();
  for (const { name } of scene.status().nodes)
    for (const { volumes } of scene.machine(name).disk.medium.trees.values())
      for (const files of volumes.values()) for (const text of files.values()) texts.add(text);
  return [...scene.data].flatMap(([name, text]) => (texts.has(text) ? [] : [name]));
}

/** Every text in an output, and what its bytes and base64 stand for. */
export function textsIn(value: unknown): string[] {
  if (value instanceof Uint8Array) return ['latin1', 'hex'].map((encoding) => Buffer.from(value).toString(encoding));
  if (typeof value === 'string')
    return /^[\w+/-]{16,}=*$/.test(value) ? [value, ...textsIn(Buffer.from(value, 'base64'))] : [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : [];
}
