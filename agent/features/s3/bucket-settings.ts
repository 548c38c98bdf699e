/** The settings of a bucket. Each is a record of its own in the store, so that changes on two nodes do not undo each other. */
import * as z from 'zod';
import { type ObjectStore, systemName } from '#agent/features/objects/object-store.ts';
import { tagList } from './attributes.ts';
import { S3_LIMITS as LIMITS } from './limits.ts';
import { S3Error } from './s3-error.ts';

export const MARKERS = systemName('buckets/');
const SETTINGS = systemName('s3/settings/');

const texts = z.array(z.string());
const corsRule = z.object({ id: z.string().optional(), origins: texts, methods: texts, headers: texts, exposed: texts, maxAge: z.int().optional() });
export type CorsRule = z.infer<typeof corsRule>;

const expiryRule = z.object({
  id: z.string(),
  isEnabled: z.boolean(),
  prefix: z.string(),
  tags: tagList,
  largerThan: z.int().optional(),
  smallerThan: z.int().optional(),
  days: z.int().min(1).optional(),
  removesMarkers: z.boolean().optional(),
  noncurrentDays: z.int().min(1).optional(),
  noncurrentKept: z.int().optional(),
  uploadDays: z.int().min(1).optional(),
});
export type ExpiryRule = z.infer<typeof expiryRule>;

const schema = z
  .object({ versioning: z.enum(['Enabled', 'Suspended']), isPublic: z.boolean(), tags: tagList, cors: z.array(corsRule), expiry: z.array(expiryRule) })
  .partial();
type Settings = z.infer<typeof schema>;

export function settingOf<Name extends keyof Settings>(store: ObjectStore, bucket: string, name: Name): Settings[Name] {
  const version = store.currentVersion(`${SETTINGS}${bucket}/${name}`);
  return version === undefined ? undefined : schema.safeParse(store.detailsOf(version)?.attributes).data?.[name];
}

/** Undefined removes it. A folder with settings stays a bucket when it is empty, so that they cannot outlive it unseen. */
export async function changeSetting<Name extends keyof Settings>(store: ObjectStore, bucket: string, name: Name, value: Settings[Name]): Promise<void> {
  if (value === undefined) return void (await store.remove(`${SETTINGS}${bucket}/${name}`));
  if (JSON.stringify(value).length > LIMITS.settingBytesMax) throw new S3Error('InvalidRequest', `A setting has at most ${LIMITS.settingBytesMax} bytes.`);
  if (!store.has(MARKERS + bucket)) await store.put(MARKERS + bucket, []);
  await store.put(`${SETTINGS}${bucket}/${name}`, [], { attributes: () => ({ [name]: value }) });
}

export async function removeSettings(store: ObjectStore, bucket: string): Promise<void> {
  await Promise.all(schema.keyof().options.map((name) => changeSetting(store, bucket, name, undefined)));
}
