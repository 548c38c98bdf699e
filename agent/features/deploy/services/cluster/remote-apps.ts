/**
 * Decides which apps are meant for a remote device. A node announces its own labels, so a stolen remote device could
 * claim any label.
 */
import * as z from 'zod';
import type { NodeApp, Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { imagesOf } from '../public/containers.ts';
import { isGlobal } from '../public/versions.ts';
import { Records } from '../records/records.ts';
import { matches, namesRemote } from './nodes.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';

/**
 * The key prefix, followed by a remote device's identity, of the labels that it first reported. Each label is
 * `KEY=VALUE`.
 */
const FIRST_LABELS = 'trusted/first-labels/';
const labels = z.array(z.string());

/** The images of other nodes' apps that a remote device may have from earlier, and the mark that they are known for. */
export const formerApps = z.object({ markedAt: z.int(), digests: z.array(z.string()) });
export const formerAppsFile = ({ state }: Platform): StateFile =>
  state.file({ name: 'former-apps.json', isCache: true });

const isLabel = (skill: string): boolean => /^(?!skill=|folder=|query=)[^=]+=/.test(skill);

/**
 * Records the labels of each newly marked remote device, and deletes the records of former members. Runs on the leader.
 */
export async function recordFirstLabels({ store, members }: Platform): Promise<void> {
  const records = store.at(FIRST_LABELS, labels);
  for (const { aid, capabilities } of members.online().filter(isRemote))
    if (capabilities !== null && records.local.get(aid) === undefined)
      await records.put(aid, capabilities.skills.filter(isLabel), { ifRevision: 0 });
  for (const { key } of records.local.list('').entries) if (members.get(key) === undefined) await records.delete(key);
}

/**
 * Returns the node without untrusted labels. A remote device keeps only the labels that it had when it was marked, and
 * those that an admin has set.
 */
export async function withKnownLabels({ store, use }: Platform, node: NodeView): Promise<NodeView> {
  const first = isRemote(node) ? store.at(FIRST_LABELS, labels).local.get(node.aid)?.value : undefined;
  if (first === undefined || node.capabilities === null) return node;
  const approved = (await use('config')).labelsOf(node.aid);
  const isKnown = (label: string): boolean => {
    const key = label.slice(0, label.indexOf('='));
    return approved.has(key) ? label === `${key}=${String(approved.get(key))}` : first.includes(label);
  };
  const skills = node.capabilities.skills.filter((skill) => !isLabel(skill) || isKnown(skill));
  return { ...node, capabilities: { ...node.capabilities, skills } };
}

export async function appsFor(platform: Platform, node: NodeView): Promise<readonly NodeApp[]> {
  const records = new Records(platform.store);
  const known = await withKnownLabels(platform, node);
  const apps = records.all().map(({ key: name, value: { spec } }) => {
    const { versions, replicas } = records.placementOf(name);
    const specs = [spec, ...Object.values(versions)];
    const isPlaced = replicas.some((replica) => replica.node === node.aid);
    const isMatch = known.capabilities === null && node.liveness !== 'up' ? isPlaced : matches(known, spec);
    return {
      name,
      isOwn: isGlobal(spec) ? isMatch : namesRemote(node.aid, spec),
      secrets: Object.values(spec.secrets),
      digests: [
        ...specs.flatMap((each) => [...imagesOf(each), ...records.storedBundlesOf(name, each)]),
        ...records.deploymentsOf(name).sources.map(({ digest }) => digest),
      ],
    };
  });
  if (!node.self || !isRemote(node)) return apps;
  // A remote device cannot read the definitions of other nodes' apps.
  const { digests = [] } = formerAppsFile(platform).readJson((json) => formerApps.parse(json)).value ?? {};
  return [...apps, { name: '', isOwn: false, secrets: [], digests }];
}
