/**
 * Files that a command uploads for an app. The command has no key of the app, so it encrypts them with a key of its own,
 * which it passes with its request and nobody stores (docs/internals/services.md#encryption).
 */
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import type * as z from 'zod';
import { bundle } from '#agent/features/deploy/images/contract.ts';
import { decryptText, encryptText } from '#agent/lib/secrets/data-cipher.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { refused } from './errors.ts';

type Files = z.infer<typeof bundle>;

const KEY_BYTES = 32;

export const newUploadKey = (): string => randomBytes(KEY_BYTES).toString('base64url');

/** Stores the JSON of a bundle, encrypted if a key is given. Returns the digest of what was stored. */
export async function uploadFiles(
  api: ApiCaller,
  json: string,
  key: string | undefined,
  signal?: AbortSignal,
): Promise<string> {
  const stored =
    key === undefined ? json : JSON.stringify([{ path: '', mode: 0o600, content: encryptText(key, json) }]);
  const body = Readable.from([Buffer.from(stored)]);
  return (await api.call('images.put-files', {}, { body, ...(signal && { signal }) })).digest;
}

export function decryptUpload([file]: Files, key: string): Files {
  try {
    return bundle.parse(JSON.parse(decryptText(key, file?.content ?? '')));
  } catch {
    throw refused('the uploaded files cannot be decrypted with the key of the request', 'Upload them again.');
  }
}
