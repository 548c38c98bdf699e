/** Backs up the S3 keys. They are restored with the same secrets, because apps and other clients keep using them. */
import * as z from 'zod';
import type { Platform, StateKind } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors, keyView } from './contract.ts';
import { deriveCredentials, type Key } from './credentials.ts';
import { CredentialHolders } from './holders.ts';
import { NamedKeys } from './named-keys.ts';

const saved = keyView.pick({ accessKeyId: true, buckets: true, readOnly: true });

async function acceptedKeys(platform: Platform): Promise<Key[]> {
  const { store } = platform;
  const objects = await platform.use('objects');
  const named = new NamedKeys(platform, objects);
  const accepted = named.list().filter(({ ended }) => ended === null);
  const keys = await Array.fromAsync(accepted, ({ accessKeyId }) => named.find(accessKeyId));
  if (new CredentialHolders(platform).areInUse) {
    const generation = store.at('trusted/generation', z.int()).local.get('')?.value ?? 0;
    keys.push(await deriveCredentials(objects, generation, store.at('trusted/key', z.string()).local.get('')?.value));
  }
  return keys.filter((key) => key !== undefined);
}

const keys: StateKind<z.infer<typeof saved>> = {
  kind: 'S3 key',
  schema: saved,
  list: async (platform) =>
    (await acceptedKeys(platform)).map(({ name, accessKeyId, buckets = [], readOnly = false }) => ({
      // A new mesh has credentials of its own, so the former ones become a named key.
      name: name ?? `mesh-${accessKeyId.slice(-8).toLowerCase()}`,
      value: { accessKeyId, buckets: [...buckets], readOnly },
      blobs: [{ id: accessKeyId }],
      omitted: ['which nodes serve S3 (run `robonet store s3` there after a restore)'],
    })),
  blobAccess: () => 'private',
  async *readBlob(platform, id) {
    const key = (await acceptedKeys(platform)).find(({ accessKeyId }) => accessKeyId === id);
    if (key === undefined) throw new Fault(errors.s3KeyRefused, 'it was removed');
    yield Buffer.from(key.secretAccessKey);
  },
  plan: async ({ name, value: { accessKeyId, buckets, readOnly } }, { api, readPrivate }) => {
    const credentials = { accessKeyId, secretAccessKey: await readPrivate(accessKeyId) };
    return {
      grants: [`the right to ${readOnly ? 'read' : 'read and write'} ${buckets.join(', ') || 'all buckets'}`],
      apply: () => api.call('s3.add-key', { name, buckets, readOnly, credentials }),
    };
  },
};

export const kinds: readonly StateKind[] = [keys];
