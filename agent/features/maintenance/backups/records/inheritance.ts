/**
 * The key of the backups, when it differs from the file store's key: a restore has brought another key, or an admin has
 * rotated it.
 */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { NONCE_BYTES } from '../format/data-files.ts';
import { INHERITANCE, RECOVERY_KEY } from '../model/keys.ts';
import { lineage } from '../state/manifest.ts';
import { errors } from '../storage/errors.ts';

const LABEL = 'backup key';

/**
 * The stored record of the backup key. Every node can read the record, so the key is sealed with the file store's key.
 */
export const inheritance = z.object({
  sealedKey: z.base64url(),
  formerMeshes: lineage,
  /** After a rotation: the IDs of the backup key, and of the file store's data key that seals it. */
  rotation: z.object({ keyId: z.string(), dataKey: z.string() }).optional(),
});

const recordOf = ({ store }: Platform): z.infer<typeof inheritance> | undefined =>
  store.at(INHERITANCE, inheritance).local.get('')?.value;

export const formerMeshesOf = (platform: Platform): string[] => recordOf(platform)?.formerMeshes ?? [];

export const lineageOf = (platform: Platform): string[] => [
  ...formerMeshesOf(platform),
  platform.node.ownStatus().mesh?.id ?? '',
];

/** Returns the ID of the backup key if this mesh has rotated it, or else undefined. */
export const rotatedKeyIdOf = (platform: Platform): string | undefined => recordOf(platform)?.rotation?.keyId;

const keyFrom = (digits: string): StoreKey => new StoreKey(Buffer.from(digits, 'hex'));

function sealed(key: string, sealer: StoreKey): string {
  return Buffer.from(sealer.seal(LABEL, Buffer.from(key, 'hex'), randomBytes(NONCE_BYTES))).toString('base64url');
}

async function sealerOf(platform: Platform, dataKey: string): Promise<StoreKey> {
  return new StoreKey(await (await platform.use('objects')).deriveSecret(LABEL, dataKey));
}

export async function backupKeyOf(platform: Platform): Promise<string> {
  const own = await platform.api.call('objects.key', {});
  const record = recordOf(platform);
  if (record === undefined) return own;
  const sealer = record.rotation === undefined ? keyFrom(own) : await sealerOf(platform, record.rotation.dataKey);
  const key = sealer.open(LABEL, Buffer.from(record.sealedKey, 'base64url'));
  if (key === undefined)
    throw new Fault(errors.wrongRecoveryKey, "the store's key does not open the key of the backups");
  return Buffer.from(key).toString('hex');
}

export async function requestInheritance(
  platform: Platform,
  { key, recoveryKey, formerMeshes }: ParsedInputOf<Api['backups.inherit']>,
): Promise<{ request: string | null }> {
  const { api, store } = platform;
  const own = keyFrom(await api.call('objects.key', {}));
  // The file store's first key must never seal a rotated backup key.
  const record = rotatedKeyIdOf(platform) === keyFrom(key).id ? recordOf(platform) : { sealedKey: sealed(key, own) };
  const writes = [
    { kind: 'put', key: INHERITANCE, value: { ...record, formerMeshes } } as const,
    ...(recoveryKey === null ? [] : [{ kind: 'put', key: RECOVERY_KEY, value: recoveryKey } as const]),
  ];
  return { request: (await store.requestApproval({ writes }, 'keep the recovery key of a restored backup')).request };
}

export async function requestRecoveryKey(
  platform: Platform,
  { key, backupKey }: ParsedInputOf<Api['backups.set-recovery-key']>,
): Promise<{ request: string | null }> {
  const record = backupKey === undefined ? undefined : await rotatedRecord(platform, backupKey);
  const writes = [
    { kind: 'put', key: RECOVERY_KEY, value: key } as const,
    ...(record === undefined ? [] : [{ kind: 'put', key: INHERITANCE, value: record } as const]),
  ];
  return { request: (await platform.store.requestApproval({ writes }, 'set the recovery key of backups')).request };
}

async function rotatedRecord(platform: Platform, key: string): Promise<z.infer<typeof inheritance>> {
  const objects = await platform.use('objects');
  const dataKey = await objects.activeKey();
  if (objects.isExposed(dataKey))
    throw new Fault(errors.wrongRecoveryKey, 'a removed node or a remote device could still read a new key', {
      changedNothing: true,
      next: 'The store replaces its own key first. Start the nodes that are offline, and try again in a minute.',
    });
  return {
    sealedKey: sealed(key, await sealerOf(platform, dataKey)),
    formerMeshes: formerMeshesOf(platform),
    rotation: { keyId: keyFrom(key).id, dataKey },
  };
}
