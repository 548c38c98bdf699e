/** What a change means for an app's data. */
import { inTerminal } from '#core/errors/advice.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { bytesOf } from '../public/compose/source-tree.ts';
import { effectiveContainers } from '../public/containers.ts';
import type { Effect } from '../public/deployment.ts';
import { refused } from '../public/errors.ts';
import { conversionsOf, IMAGE_VOLUME_PREFIX } from '../public/implied-volumes.ts';
import type { AppSource } from '../public/source.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf, isGlobal } from '../public/versions.ts';
import { volumePathOf, volumeTitle } from '../public/volume-names.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Draft } from './draft.ts';
import type { PlannedChange } from './effects.ts';
import { filesBesideEffects } from './files-beside.ts';
import { removedVersion } from './removed-version.ts';
import { describeWindow } from '#agent/features/deploy/volumes/public/describe-copies.ts';
import { exportedHash } from '#agent/features/deploy/volumes/public/fetched-files.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { staysWithPaths } from '../placement/devices.ts';
import { isSelected } from '../cluster/nodes.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';

type Existing = ReadonlyMap<string, 'local' | 'replicated'>;

export async function existingVolumes(
  { api }: Platform,
  name: string,
  specs: readonly (ServiceSpec | undefined)[],
): Promise<Existing> {
  // The call below would start the volumes feature.
  if (specs.every((spec) => spec?.volumes === undefined)) return new Map();
  const { volumes } = await api.call('volumes.inventory', {});
  return new Map(volumes.filter(({ service }) => namesSet(name, service)).map((volume) => [volume.name, volume.kind]));
}

export async function dataEffects(draft: Draft, change: PlannedChange): Promise<readonly Effect[]> {
  const { acting, name, current } = draft;
  const { spec } = change;
  if (spec.containers === undefined || (current !== undefined && versionOf(current) === versionOf(spec))) return [];
  const existing = await existingVolumes(acting, name, [current, spec]);
  return [
    ...otherOrigin(draft, change),
    ...convertedData(draft, spec),
    ...changedVolumes(draft, change, existing),
    ...(await filesBesideEffects(draft, spec)),
    ...(current === undefined ? afterRemoval(draft, spec, existing) : withoutSnapshots(spec, existing)),
  ];
}

export async function windowEffects(
  { parts: { platform }, name }: Draft,
  { spec, isUnchanged }: PlannedChange,
): Promise<readonly Effect[]> {
  const replicated = Object.entries(spec.volumes ?? {}).filter(([, { copies }]) => copies !== 1);
  if (isUnchanged || isGlobal(spec) || spec.replicas === 0 || replicated.length === 0) return [];
  const copied = staysWithPaths(spec) && !isRemote(platform.members.get(spec.on[0] ?? '')) ? { on: [] } : spec;
  const mayCopy = (node: NodeView): boolean => isSelected(node, copied);
  const nodes = platform.members.online().flatMap((node) => (mayCopy(node) ? [node.aid] : []));
  const afforded = await (await platform.use('volumes')).windowOn(name, nodes);
  if (afforded === undefined) return [];
  const demanded = Math.min(...replicated.flatMap(([, volume]) => volume.windowMs ?? []));
  const windowMs = Math.min(afforded, demanded);
  let remark = '';
  if (demanded < afforded) remark = ' Its own window may exceed the write budget of a card.';
  else if (demanded > afforded && demanded < Infinity) remark = ' Its own window is only an upper limit.';
  const names = listOf(replicated.map(([volume]) => volumePathOf(volume) ?? volume));
  const text = `${replicated.length === 1 ? `The volume ${names} is` : `The volumes ${names} are`} ${describeWindow(windowMs)}.${remark}`;
  return [{ kind: 'volume-window', level: 'notice', subject: name, text }];
}

export const lastSpecOf = ({ name, parts }: Draft): ServiceSpec | undefined =>
  parts.records.historyOf(name).findLast(({ spec }) => spec !== null)?.spec ?? undefined;

function afterRemoval(draft: Draft, spec: ServiceSpec, existing: Existing): readonly Effect[] {
  const { name } = draft;
  const removed = lastSpecOf(draft);
  if (removed === undefined || existing.size === 0 || versionOf(removed) === versionOf(spec)) return [];
  if (removedVersion(draft.parts, name, spec) !== undefined) {
    const text = `If this fails, the removed version returns with its data.`;
    return [{ kind: 'fallback', level: 'notice', subject: name, text }, ...withoutSnapshots(spec, existing)];
  }
  const text = `${name} was removed, so this change is not undone if it fails. \`robonet app up\` needs no \`app down\` before it.`;
  return [{ kind: 'no-fallback', level: 'notice', subject: name, text }];
}

export function withoutSnapshots(spec: ServiceSpec, existing: Existing): readonly Effect[] {
  const isLocal = (volume: string): boolean => spec.volumes?.[volume]?.copies === 1 || existing.get(volume) === 'local';
  const subjects = Object.values(effectiveContainers(spec))
    .flatMap(({ mounts = [] }) => mounts)
    .flatMap((mount) => {
      const hasNone = mount.type === 'host' || (mount.type === 'volume' && isLocal(mount.source));
      return hasNone && mount.readOnly !== true ? [mount.source] : [];
    });
  return [...new Set(subjects)].map((subject) => ({
    kind: 'no-snapshots',
    level: 'notice',
    subject,
    text: `The ${subject.startsWith('/') ? `host path ${subject}` : `local ${volumeTitle(subject)}`} has no snapshots, so its contents stay if an update is undone.`,
  }));
}

/** Returns, for each volume, a path at which a container mounts it. */
function mountedBy({ containers = {} }: ServiceSpec): ReadonlyMap<string, string> {
  const mounts = Object.values(containers).flatMap((container) => container.mounts ?? []);
  return new Map(mounts.flatMap((mount) => (mount.type === 'volume' ? [[mount.source, mount.target] as const] : [])));
}

/**
 * Returns a notice for the data that moves from the app's node into a volume. Throws if the app would leave that node
 * in the same change, and so start without the data.
 */
function convertedData(draft: Draft, spec: ServiceSpec): readonly Effect[] {
  const { name, current, parts } = draft;
  const possible = conversionsOf(current, spec);
  if (possible.length === 0) return [];
  const { records, nodes } = parts;
  const { replicas, lastNodes = [] } = records.placementOf(name);
  const [id = ''] = [...replicas.map(({ node }) => node), ...lastNodes];
  const conversions = possible.filter(({ kind }) => kind === 'file' || records.hasFolder(id, name));
  const node = nodes.isOnline(id) ? nodes.find(id) : undefined;
  if (conversions.length > 0 && node !== undefined && !isGlobal(spec) && !isSelected(node, spec))
    throw refused(
      `${name} has data on ${node.name} that is in no volume yet, so it cannot leave that node in this change`,
      inTerminal(`Deploy it once with \`--on ${node.name}\`, and move it afterwards.`),
    );
  return conversions.map(({ container, mount: { source, target } }) => ({
    kind: 'volume-filled',
    level: 'notice',
    subject: source,
    text: `What ${container} has in ${target} moves into the volume ${source}.`,
  }));
}

function changedVolumes(draft: Draft, { spec, source }: PlannedChange, existing: Existing): readonly Effect[] {
  const { name, current, imports } = draft;
  const earlier = current ?? lastSpecOf(draft);
  if (earlier === undefined) return [];
  const before = mountedBy(earlier);
  const after = mountedBy(spec);
  const converted = conversionsOf(earlier, spec).map(({ mount }) => mount.source);
  const added = [...after.keys()].filter(
    (volume) => !existing.has(volume) && !before.has(volume) && !converted.includes(volume),
  );
  const unused = [...before.keys()].filter((volume) => existing.has(volume) && !after.has(volume));
  const ofAdded = added
    .filter((volume) => !imports.some((each) => each.volume === volume))
    .map((subject): Effect => ({
      kind: 'volume-empty',
      level: 'notice',
      subject,
      text: `The ${volumeTitle(subject)} starts empty.`,
    }));
  const ofUnused = unused.map((subject): Effect => {
    const onlyOther = added.length === 1 && unused.length === 1 ? added[0] : undefined;
    const successor = added.find((volume) => after.get(volume) === before.get(subject)) ?? onlyOther;
    const isRenamed = successor?.startsWith(IMAGE_VOLUME_PREFIX) === false && source !== undefined;
    const losesImageVolume = subject.startsWith(IMAGE_VOLUME_PREFIX) && spec.replicas > 1;
    const advice = isRenamed
      ? renameAdvice(draft, successor, subject)
      : `Its data stays until \`robonet volume remove ${name}/${subject}\`.`;
    return {
      kind: 'volume-unused',
      level: isRenamed || losesImageVolume ? 'confirm' : 'notice',
      subject,
      text: `The ${volumeTitle(subject)} is no longer used. ${advice}`,
    };
  });
  return [...ofAdded, ...ofUnused, ...changedPaths(earlier, spec, existing)];
}

/**
 * Returns a warning for each volume that is mounted at a new path. A program that still uses the earlier path starts
 * without its data, and may pass its health check.
 */
function changedPaths(earlier: ServiceSpec, spec: ServiceSpec, existing: Existing): readonly Effect[] {
  return Object.entries(spec.containers ?? {}).flatMap(([container, { mounts = [] }]) => {
    const before = earlier.containers?.[container]?.mounts ?? [];
    const dropped = before.filter(({ target }) => !mounts.some((mount) => mount.target === target));
    const added = mounts.filter(({ target }) => !before.some((mount) => mount.target === target));
    return dropped.flatMap((old): Effect[] => {
      if (old.type !== 'volume' || !existing.has(old.source)) return [];
      const moved = added.find(
        (mount) => mount.type === 'volume' && mount.source === old.source && mount.subpath === old.subpath,
      );
      if (moved === undefined) return [];
      const text = `${container} gets the ${volumeTitle(old.source)} at ${moved.target} instead of ${old.target}. If it still uses the earlier path, it starts without its data, and what it writes there is in no backup.`;
      return [{ kind: 'volume-path', level: 'confirm', subject: old.source, text }];
    });
  });
}

function renameAdvice({ renamed }: Draft, added: string, unused: string): string {
  const [key] = [...(renamed ?? [])].find(([, volume]) => volume === added) ?? [];
  return key === undefined
    ? `To keep its data in use, add \`x-robonet: {renamed: {${added}: ${unused}}}\` to the Compose file.`
    : `To keep its data in use, change \`${key}: ${added}\` to \`${key}: ${unused}\` under \`renamed\`.`;
}

const originOf = ({ host, directory }: AppSource): string =>
  directory === undefined ? 'the web page or the API' : `${directory}${host === undefined ? '' : ` on ${host}`}`;

/** Whether the caller's Compose files were exported from `stored`, whatever the caller has edited since. */
function isExportOf(stored: AppSource, { name, fetched = {} }: Draft): boolean {
  const matches = Object.entries(stored.files).flatMap(([path, file]) => {
    const bytes = bytesOf(file);
    return bytes === null ? [] : [fetched[path] === exportedHash(name, bytes)];
  });
  return matches.length > 0 && matches.every(Boolean);
}

function otherOrigin(draft: Draft, { source, earlierSource }: PlannedChange): readonly Effect[] {
  const { name } = draft;
  if (source === undefined || earlierSource === undefined || originOf(source) === originOf(earlierSource)) return [];
  if (isExportOf(earlierSource, draft)) return [];
  const text = `This replaces the app deployed from ${originOf(earlierSource)}, and takes over its data. To keep both, give this one another name.`;
  return [{ kind: 'other-origin', level: 'confirm', subject: name, text }];
}
