/** plugin.sig: an author's Ed25519 signature over the hashes of all other files. */
import { createPublicKey, verify } from 'node:crypto';
import * as z from 'zod';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { type Files, hashesOf } from './package.ts';

export const SIGNATURE_FILE = 'plugin.sig';

const signatureSchema = z.strictObject({
  publisher: z.string().regex(/^\P{Cc}{1,64}$/u),
  key: z.string().regex(/^rnop1\.[\w-]{42}[AEIMQUYcgkosw048]$/),
  expires: z.iso.datetime().nullable(),
  files: z.array(z.tuple([z.string().max(64), z.string().length(64)]).readonly()),
  signature: z.base64url(),
});

export type Signature = z.infer<typeof signatureSchema>;

function messageOf({ publisher, key, expires, files }: Omit<Signature, 'signature'>): Uint8Array {
  return utf8(JSON.stringify(['robonet plugin 1', publisher, key, expires, files]));
}

function signedHashes(files: Files): Signature['files'] {
  return hashesOf(files).filter(([name]) => name !== SIGNATURE_FILE);
}

/** Returns the contents of plugin.sig. */
export async function signFiles(
  files: Files,
  signer: Signer,
  publisher: string,
  expires: Date | null,
): Promise<Uint8Array> {
  const claims = {
    publisher,
    key: formatPublicKey(signer.publicKey),
    expires: expires?.toISOString() ?? null,
    files: signedHashes(files),
  };
  const signature = Buffer.from(await signer.sign(messageOf(claims))).toString('base64url');
  return utf8(`${JSON.stringify({ ...claims, signature })}\n`);
}

/** Parses the contents of plugin.sig, without verifying the signature. Returns undefined if the file is malformed. */
export function parseSignature(bytes: Uint8Array): Signature | undefined {
  return signatureSchema.safeParse(jsonOf(textOf(bytes))).data;
}

export function isAuthentic(signature: Signature): boolean {
  const key = createPublicKey({
    format: 'jwk',
    key: { kty: 'OKP', crv: 'Ed25519', x: signature.key.slice('rnop1.'.length) },
  });
  return verify(null, messageOf(signature), key, Buffer.from(signature.signature, 'base64url'));
}

/** The files that were changed, added or removed after signing. */
export function alteredFiles(signature: Signature, files: Files): readonly string[] {
  const signed = new Map(signature.files);
  const found = new Map(signedHashes(files));
  return [...new Set([...signed.keys(), ...found.keys()])].filter((name) => signed.get(name) !== found.get(name));
}
