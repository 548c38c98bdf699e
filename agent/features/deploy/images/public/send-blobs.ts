/** Uploads the parts of an unpacked image archive. */
import { createReadStream } from 'node:fs';
import type { AgentClient } from '#agent/api/client.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Blob } from './archive.ts';
import { shortDigest } from './short-digest.ts';

/** Sends only the blobs that the mesh lacks. */
export async function sendBlobs(
  client: AgentClient,
  blobs: readonly Blob[],
  { output, signal }: VerbContext,
): Promise<void> {
  const digests = blobs.map(({ digest }) => digest);
  const missing = new Set(await client.call('images.missing', { digests }, { signal }));
  for (const { digest, size, file } of blobs) {
    if (!missing.delete(digest)) continue;
    output.note(output.notePalette.dim(`sending ${shortDigest(digest)} (${formatBytes(size)})`));
    await client.call('images.put-blob', { digest }, { signal, body: createReadStream(file) });
  }
}
