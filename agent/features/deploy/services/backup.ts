/** Apps and other services in a backup: the definition, its files and source, and its host paths. */
import { bundlesOf, imagesOf } from './public/containers.ts';
import { dataPathsOf } from './public/host-data.ts';
import type { ServiceSpec } from './public/spec.ts';
import type { OptionalPart, StateItem } from '#agent/platform/contract/backup.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Platform, StateKind } from '#agent/platform/feature.ts';
import { fileTouches, valueTouches } from './cluster/value-access.ts';
import { packHostPath, resolveHostPath } from './backups/host-paths.ts';
import { overridesOf } from './backups/overrides.ts';
import { planService } from './backups/restore.ts';
import { blobId, parseBlobId, savedService, type SavedService } from './records/saved-service.ts';
import { Records } from './records/records.ts';
import { isLost, loadSource, wholeSource } from './records/stored-source.ts';
import { Encryption } from './cluster/encryption.ts';
import type { Parts } from './cluster/parts.ts';
import { filesOf } from './records/sealed-files.ts';

const VALUES_IN_BACKUP: Touch = {
  kind: 'admin',
  action: 'back up apps that somebody else deployed, except by an approved schedule',
  excludesPermits: true,
};

/** Names the files of an app whose key is out of reach. Reading them fails, so the backup keeps its earlier copy of the app. */
const UNDECRYPTED = 'undecrypted';

async function decrypting(platform: Platform): Promise<Pick<Parts, 'records' | 'encryption'>> {
  const { dataKeys } = await platform.use('secrets');
  const records = new Records(platform.store, dataKeys);
  return { records, encryption: new Encryption(platform, records, dataKeys) };
}

async function itemOf(
  platform: Platform,
  name: string,
  spec: ServiceSpec,
  parts: readonly OptionalPart[],
): Promise<StateItem<SavedService>> {
  const { members } = platform;
  const records = new Records(platform.store);
  const holder = spec.volumes === undefined ? undefined : (await platform.use('volumes')).holderOf(name)?.node;
  const node = holder ?? records.placementOf(name).replicas[0]?.node ?? spec.on[0] ?? '';
  // The node on which an app is restored becomes its home. Host paths are restored where they were.
  const home = dataPathsOf(spec).length === 0 ? records.placementOf(name).home?.node : undefined;
  const nodeName = members.get(home ?? node)?.name ?? '';
  const isEncrypted = spec.sealed !== undefined;
  const bundles = isEncrypted ? [UNDECRYPTED] : bundlesOf(spec);
  const blobs: { id: string; on?: string[] }[] = bundles.map((digest) => ({ id: blobId('files', name, digest) }));
  const omitted: string[] = [];

  const digest = records.sourceOf(name)?.digest;
  if (digest !== undefined && !isEncrypted) {
    // If the source cannot be loaded, reading its blob later fails with the cause.
    const stored = await loadSource(platform, digest).catch(() => undefined);
    const isIncomplete =
      stored !== undefined && (stored.sealed === null ? stored.withheld.length > 0 : isLost(platform, stored));
    if (isIncomplete) omitted.push(`the source of ${name}, which the mesh has only in part`);
    else
      blobs.push({
        id: blobId('source', name, digest),
        on: members
          .list()
          .map(({ aid }) => aid)
          .sort(),
      });
  }
  for (const path of dataPathsOf(spec)) {
    if (!parts.includes('host-paths')) omitted.push(`${path} of ${name} (add --include host-paths)`);
    else if (spec.replicas > 1 || spec.mode === 'global' || node === '')
      omitted.push(`${path} of ${name}, which is not on exactly one node`);
    else blobs.push({ id: blobId('host', name, path), on: [node] });
  }
  for (const member of members.list())
    for (const { path } of records.foldersOn(member.aid).filter((folder) => folder.name === name))
      omitted.push(
        `${path} on ${member.name}, which is in no volume of ${name} (deploy the app again, move the data to a volume, or delete it)`,
      );
  const overrides = overridesOf(members, spec, records.placementOf(name));
  return {
    name,
    value: {
      spec: { ...spec, on: spec.on.map((aid) => members.get(aid)?.name ?? aid) },
      node: nodeName,
      ...(overrides.length > 0 && { overrides }),
    },
    blobs,
    omitted,
    needs: [
      ...Object.values(spec.secrets).map((secret) => `secret ${secret}`),
      ...imagesOf(spec).map((each) => `image ${each}`),
    ],
  };
}

const services: StateKind<SavedService> = {
  kind: 'service',
  schema: savedService,
  async list(platform, parts, by) {
    const { records, encryption } = await decrypting(platform);
    for (const { key } of records.all()) await encryption.borrow(key, by);
    return Array.fromAsync(records.all(), ({ key, value }) => itemOf(platform, key, value.spec, parts));
  },
  blobAccess: (id) => ({ files: undefined, source: 'private', host: 'host' } as const)[parseBlobId(id).type],
  touches(platform, by, id) {
    const context = { platform, records: new Records(platform.store) };
    const touches =
      id === undefined
        ? context.records.all().flatMap(({ key, value }) => valueTouches(context, key, by, value.spec))
        : fileTouches(context, by, parseBlobId(id).type === 'files' ? [parseBlobId(id).reference] : []);
    return touches.length === 0 ? [] : [VALUES_IN_BACKUP];
  },
  async *readBlob(platform, id) {
    const { type, service, reference } = parseBlobId(id);
    const { records, encryption } = await decrypting(platform);
    if (reference === UNDECRYPTED) throw encryption.keyFault(service);
    if (type === 'host') yield* packHostPath(platform, service, reference);
    else if (type === 'files') yield Buffer.from(JSON.stringify(await filesOf(platform, records, service, reference)));
    else
      yield Buffer.from(
        JSON.stringify((await wholeSource(platform, service, reference, platform.authority.ofAgent('backups'))).source),
      );
  },
  hostPath: (platform, id) => resolveHostPath(platform, parseBlobId(id).service, parseBlobId(id).reference),
  plan: planService,
};

export const kinds: readonly StateKind[] = [services];
