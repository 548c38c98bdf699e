/** The signed manifest of a release folder (docs/reference/releases.md). */
import * as z from 'zod';
import { RELEASE_BYTES_MAX, SIGNATURE_BYTES_MAX } from './limits.ts';

export const MANIFEST_NAME = 'manifest.json';
export const SIGNATURES_NAME = 'manifest.json.minisig';
/** The name of a release's tar archive, which has the manifest, its signatures and the agents, in that order. */
export const ARCHIVE_NAME = 'robonet-update.tar';

const fileName = z.string().regex(/^\w[\w.+-]{0,99}$/);

/**
 * The schema of a release's manifest. It allows unknown fields, because this release must be able to read every later
 * release's manifest.
 */
export const manifestSchema = z.object({
  product: z.literal('robonet'),
  version: z.string().regex(/^\d{1,6}\.\d{1,6}\.\d{1,6}$/),
  build: z.string().regex(/^\w{1,64}$/),
  agents: z.array(
    z.object({
      arch: z.string().max(16),
      file: fileName,
      bytes: z.int().min(1).max(RELEASE_BYTES_MAX),
      /** The file's BLAKE2b-512 digest in hexadecimal, which minisign signs. */
      digest: z.string().regex(/^[0-9a-f]{128}$/),
      /** A `.minisig` for each signing key. */
      signatures: z.array(z.string().max(SIGNATURE_BYTES_MAX)),
    }),
  ),
  files: z.array(z.object({ file: fileName, bytes: z.int(), sha256: z.string() })),
});
export type Manifest = z.output<typeof manifestSchema>;

/** What `npm run release` builds into the agent. Keys are the base64 lines of minisign's public key files. */
export interface Publisher {
  readonly url: string;
  readonly keys: readonly string[];
  readonly formerKeys: readonly string[];
}
