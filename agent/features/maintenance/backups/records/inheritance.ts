/** What a mesh takes over from the one whose backup it was restored from, so that the owner's recovery key stays valid. */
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

/** Every member can read the record, so the key is sealed with the store's. */
export const inheritance = z.object({ sealedKey: z.base64url(), formerMeshes: lineage });

const recordOf = ({ store }: Platform): z.infer<typeof inheritance> | undefined =>
  store.at(INHERITANCE, inheritance).local.get('')?.value;

export const formerMeshesOf = (platform: Platform): string[] => recordOf(platform)?.formerMeshes ?? [];

export const lineageOf = (platform: Platform): string[] => [
  ...formerMeshesOf(platform),
  platform.node.ownStatus().mesh?.id ?? '',
];

export async function backupKeyOf(platform: Platform): Promise<string> {
  const own = await platform.api.call('objects.key', {});
  const record = recordOf(platform);
  if (record === undefined) return own;
  const key = new StoreKey(Buffer.from(own, 'hex')).open(LABEL, Buffer.from(record.sealedKey, 'base64url'));
  if (key === undefined)
    throw new Fault(errors['RN-BACKUP-009'], "the store's key does not open the key of the backups");
  return Buffer.from(key).toString('hex');
}

export async function requestInheritance(
  { api, store }: Platform,
  { key, recoveryKey, formerMeshes }: ParsedInputOf<Api['backups.inherit']>,
): Promise<{ request: string | null }> {
  const own = new StoreKey(Buffer.from(await api.call('objects.key', {}), 'hex'));
  const sealedKey = Buffer.from(own.seal(LABEL, Buffer.from(key, 'hex'), randomBytes(NONCE_BYTES))).toString(
    'base64url',
  );
  const writes = [
    { kind: 'put', key: INHERITANCE, value: { sealedKey, formerMeshes } } as const,
    ...(recoveryKey === null ? [] : [{ kind: 'put', key: RECOVERY_KEY, value: recoveryKey } as const]),
  ];
  return { request: (await store.requestApproval({ writes }, 'keep the recovery key of a restored backup')).request };
}
