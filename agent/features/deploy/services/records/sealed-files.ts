/** Stores the files and sources of apps, encrypted with the app's key. */
import type { DataKey } from '#agent/features/security/secrets/contract.ts';
import { decryptText, encryptText } from '#agent/lib/secrets/data-cipher.ts';
import type { Provided } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { refused } from '../public/errors.ts';
import type { Records } from './records.ts';
import { isKeyOf } from '../public/sealed-spec.ts';

type Files = Awaited<ReturnType<Provided['images']['files']>>;

/** An encrypted bundle has one file, whose name is this prefix and the name of the key. */
const SEALED_PREFIX = 'robonet-sealed-with.';

const keyNameOf = ([first, ...others]: Files): string | undefined =>
  others.length === 0 && first?.path.startsWith(SEALED_PREFIX) === true
    ? first.path.slice(SEALED_PREFIX.length)
    : undefined;

/** Stores a bundle, encrypted if a key is given. Returns the digest of what was stored. */
export async function saveFiles({ api }: Platform, plain: Files, key: DataKey | undefined): Promise<string> {
  const files =
    key === undefined
      ? plain
      : [{ path: SEALED_PREFIX + key.name, mode: 0o600, content: encryptText(key.value, JSON.stringify(plain)) }];
  return (await api.call('images.put-files', { files })).digest;
}

/** Returns the stored bundle with this digest, decrypted. Throws if this node lacks its key, or that is not of `app`. */
export async function loadFiles(platform: Platform, digest: string, app?: string): Promise<Files> {
  const files = await (await platform.use('images')).files(digest);
  const name = keyNameOf(files);
  if (name === undefined) return files;
  const key = (await platform.use('secrets')).dataKeys.get(name);
  if (key === undefined || (app !== undefined && !isKeyOf(app, name)))
    throw refused(
      `${platform.members.self().name} cannot decrypt the files of this app`,
      "Start a node that can run the app, and use an admin's key.",
    );
  return JSON.parse(decryptText(key.value, files[0]?.content ?? '')) as Files;
}

export async function isSealed(platform: Platform, digest: string): Promise<boolean> {
  return keyNameOf(await (await platform.use('images')).files(digest)) !== undefined;
}

/** Returns the files that a definition or a source of the app names by `digest`. */
export async function filesOf(platform: Platform, records: Records, name: string, digest: string): Promise<Files> {
  const stored = records.storedDigestOf(name, digest);
  const files = await loadFiles(platform, stored, name);
  if (stored === digest) return files;
  // An approval covers `digest`, but any trusted member can write where its files are stored.
  if ((await platform.api.call('images.put-files', { files, dryRun: true })).digest !== digest)
    throw refused(`the stored files of ${name} are not those of its definition`, 'Deploy the app again.');
  return files;
}
