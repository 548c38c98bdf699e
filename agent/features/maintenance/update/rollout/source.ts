/** Reads the files of a release from its address, or from an uploaded archive. */
import { text } from 'node:stream/consumers';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { download, limitSize, PARTIAL_CONTENT } from '#core/node/download.ts';
import { MANIFEST_BYTES_MAX, SERVER_SILENCE_MS_MAX } from '../public/limits.ts';
import { ARCHIVE_NAME, MANIFEST_NAME, SIGNATURES_NAME } from '../public/manifest.ts';
import type { Source } from '../public/schemas.ts';
import { fromArchive } from './archive.ts';
import { describeSource } from './describe.ts';
import type { SignedManifest } from './verify.ts';

type Bytes = AsyncIterable<Uint8Array>;

export interface Reading {
  readonly api: ApiCaller;
  readonly source: Source;
  readonly signal: AbortSignal;
}

export async function readManifest(reading: Reading): Promise<SignedManifest> {
  const read = (name: string): Promise<string> => text(readFile(reading, name, 0, MANIFEST_BYTES_MAX));
  return { manifest: await read(MANIFEST_NAME), signatures: await read(SIGNATURES_NAME) };
}

export async function* readFile(
  { api, source, signal }: Reading,
  name: string,
  offset: number,
  bytesMax: number,
): Bytes {
  try {
    const bytes =
      'url' in source
        ? fromServer(source.url, name, offset, signal)
        : skip(fromArchive(api.stream('objects.get', { name: source.file }, { signal }), name), offset);
    yield* limitSize(bytes, bytesMax);
  } catch (error) {
    throw new Fault(
      ERROR_CODE.releaseDownloadFailed,
      `${name} cannot be read from ${describeSource(source)}: ${messageOf(error)}`,
      {
        cause: error,
        effect: 'Nothing was installed.',
        changedNothing: true,
        next: `Check the address, or upload the release's ${ARCHIVE_NAME}.`,
      },
    );
  }
}

async function* fromServer(address: string, name: string, offset: number, signal: AbortSignal): Bytes {
  const folder = address.endsWith(`/${MANIFEST_NAME}`) ? address : address.replace(/\/*$/, '/');
  const headers = offset === 0 ? {} : { range: `bytes=${offset}-` };
  const response = await download(new URL(name, folder), { headers, signal, idleMs: SERVER_SILENCE_MS_MAX });
  yield* skip(response, response.statusCode === PARTIAL_CONTENT ? 0 : offset);
}

async function* skip(chunks: Bytes, bytes: number): Bytes {
  let left = bytes;
  for await (const chunk of chunks) {
    if (chunk.length > left) yield chunk.subarray(left);
    left = Math.max(0, left - chunk.length);
  }
}
