/** Lists the features' state inside the agent, and reads its blobs on the nodes that have them. */
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { text } from 'node:stream/consumers';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { OptionalPart } from '#agent/platform/contract/backup.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { requireReadable } from '#agent/platform/store/missing-keys.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { kindsOf } from './kinds.ts';
import { blobName, type Exported, savedItem } from './manifest.ts';
import { mayBeAway } from '#agent/platform/peers/absence.ts';

interface BlobReference {
  readonly kind: string;
  readonly id: string;
  readonly on?: readonly string[] | undefined;
}

/**
 * Decides who may read the blobs of a backup. Its answers come from approved keys, so that no caller chooses the
 * readers.
 */
export interface ExportPolicy {
  recoveryKey(): string | null;
  mayReadHostPaths(node: string): boolean;
  runsSchedule(node: string): boolean;
}

export async function* listState(
  platform: Platform,
  parts: readonly OptionalPart[],
  by: Principal,
): AsyncGenerator<Exported> {
  const isOftenAway = (node: string): boolean => mayBeAway(platform, node) || isRemote(platform.members.get(node));
  for (const [kind, { feature, state }] of await kindsOf(platform.features))
    try {
      for (const item of await state.list(platform.platformOf(feature), parts, by)) {
        const blobs = item.blobs?.map((blob) => ({ ...blob, access: state.blobAccess?.(blob.id) }));
        const optionalBlobs = item.blobs
          ?.filter(({ on = [] }) => on.length > 0 && on.every(isOftenAway))
          .map(({ id }) => id);
        yield { item: savedItem.parse({ ...item, kind, blobs }), optionalBlobs };
      }
      requireReadable(platform.node, `${feature.name}/`);
    } catch (error) {
      yield { kind, error: messageOf(error) };
    }
  for (const { name, backup } of platform.features) {
    const hasKeys = platform.node.store.local.list(`${name}/`, { limit: 1 }).entries.length > 0;
    if (typeof backup === 'object' && hasKeys) yield { omitted: backup.omits };
  }
}

export async function* readBlob(
  platform: Platform,
  { kind, id, on = [platform.members.self().aid] }: BlobReference,
  { principal, signal }: ApiContext,
): AsyncGenerator<Uint8Array> {
  let failure: unknown = new Fault(ERROR_CODE.noLinkToPeer, 'no node that can read it is online');
  const readers = platform.members.online().filter((node) => on.includes(node.aid));
  // A remote device could falsify a value that other nodes use too, so it is tried last.
  for (const { aid } of readers.toSorted((a, b) => Number(isRemote(a)) - Number(isRemote(b)))) {
    let hasBegun = false;
    try {
      for await (const piece of platform
        .as(principal)
        .streams.open(aid, 'backups.blob-here', { kind, id }, { signal })) {
        hasBegun = true;
        yield piece;
      }
      return;
    } catch (error) {
      if (hasBegun || !isFault(error)) throw error;
      failure = error;
    }
  }
  throw failure;
}

export async function* readBlobHere(
  platform: Platform,
  policy: ExportPolicy,
  { kind, id }: BlobReference,
): AsyncGenerator<Uint8Array> {
  const { feature, state } = (await kindsOf(platform.features)).get(kind) ?? {};
  if (feature === undefined || state?.readBlob === undefined)
    throw new Fault(ERROR_CODE.invalidRequest, `${kind} has no blobs`);
  const access = state.blobAccess?.(id);
  const content = state.readBlob(platform.platformOf(feature), id);
  if (access !== 'private') {
    yield* content;
    return;
  }
  // Without a quorum, the key cannot have changed.
  await platform.store.list('', { limit: 1 }).catch(() => undefined);
  const key = policy.recoveryKey();
  if (key === null) throw new Fault(ERROR_CODE.operatorNotPermitted, 'the mesh has no recovery key');
  yield Buffer.from(JSON.stringify(seal(blobName(kind, id), await text(content), [{ aid: 'recovery', key }])));
}

export async function hostPathHere(platform: Platform, { kind, id }: BlobReference): Promise<string> {
  const { feature, state } = (await kindsOf(platform.features)).get(kind) ?? {};
  if (feature === undefined || state?.hostPath === undefined)
    throw new Fault(ERROR_CODE.invalidRequest, `${kind} has no host paths`);
  return state.hostPath(platform.platformOf(feature), id);
}

/** Returns the rights that the caller needs to list the state or, with `blob`, to read that. */
export async function stateTouches(platform: Platform, by: Principal, blob?: BlobReference): Promise<readonly Touch[]> {
  return [...(await kindsOf(platform.features))]
    .filter(([kind]) => kind === (blob?.kind ?? kind))
    .flatMap(([, { feature, state }]) => state.touches?.(platform.platformOf(feature), by, blob?.id) ?? []);
}

export async function isHostBlob({ features }: Platform, { kind, id }: BlobReference): Promise<boolean> {
  return (await kindsOf(features)).get(kind)?.state.blobAccess?.(id) === 'host';
}
