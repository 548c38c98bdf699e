/** Reads a release's archive. */
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { limitSize } from '#core/node/download.ts';
import { signedDigestOf } from '#core/node/minisign.ts';
import { MANIFEST_BYTES_MAX, RELEASE_BYTES_MAX } from '../public/limits.ts';
import { ARCHIVE_NAME, type Manifest, MANIFEST_NAME, manifestSchema } from '../public/manifest.ts';

type Bytes = AsyncIterable<Uint8Array>;

export async function* fromArchive(archive: Bytes, wanted: string): Bytes {
  for await (const [name, content] of filesOf(archive)) {
    if (name !== wanted) continue;
    yield* content;
    return;
  }
  throw new Error('the archive has no such file');
}

/** Throws unless the archive has each agent that its manifest lists. The signature is not checked here. */
export async function checkArchive(archive: Bytes, title: string): Promise<void> {
  try {
    let manifest: Manifest | undefined;
    const digests = new Map<string, string>();
    for await (const [name, content] of filesOf(limitSize(archive, RELEASE_BYTES_MAX))) {
      if (name === MANIFEST_NAME) manifest = await manifestOf(content);
      else digests.set(name, await signedDigestOf(content));
    }
    if (manifest === undefined) throw new Error('it has no valid manifest');
    const damaged = manifest.agents.find(({ file, digest }) => digests.get(file) !== digest);
    if (damaged !== undefined) throw new Error(`its ${damaged.file} is missing or altered`);
  } catch (error) {
    if (isFault(error)) throw error;
    throw new Fault(
      ERROR_CODE.releaseForAnotherMachine,
      `${title} is damaged, or is not a release's archive: ${messageOf(error)}`,
      {
        cause: error,
        next: `Download ${ARCHIVE_NAME} again, and use it as it is.`,
      },
    );
  }
}

async function manifestOf(content: Bytes): Promise<Manifest | undefined> {
  return manifestSchema.safeParse(jsonOf(await text(limitSize(content, MANIFEST_BYTES_MAX)))).data;
}

async function* filesOf(archive: Bytes): AsyncIterable<[name: string, content: Bytes]> {
  const entries = (await import('tar-stream')).extract();
  // A failure also ends the loop below, and leaving the loop closes the archive.
  const fed = Promise.allSettled([pipeline(archive, entries)]);
  try {
    for await (const entry of entries) {
      yield [entry.header.name, entry as Bytes];
      entry.resume();
    }
  } finally {
    entries.destroy();
    await fed;
  }
}
