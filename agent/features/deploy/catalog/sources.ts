/** Finds the Compose files of a catalogue in a folder, a ZIP file or a download. */
import { createWriteStream } from 'node:fs';
import { glob, mkdir, mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { basename, dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { sendOutgoing } from '#core/node/outgoing.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { CATALOG_LIMITS as LIMITS } from './limits.ts';

const REDIRECTS_MAX = 5;
const APP_FILE = /(?:^|\/)Apps\/([^/]+)\/docker-compose\.ya?ml$/i;

export interface AppFile {
  readonly folder: string;
  /** Null if the file is too large. */
  readonly text: string | null;
}

export const isUrl = (source: string): boolean => /^https?:\/\//i.test(source);

/** A ZIP file, a catalogue's folder or its Apps folder. */
export async function* readLocal(path: string): AsyncIterable<AppFile> {
  if (!(await stat(path)).isDirectory()) {
    yield* readArchive(path);
    return;
  }
  for await (const found of glob('{Apps/,apps/,}*/docker-compose.{yml,yaml}', { cwd: path })) {
    const file = join(path, found);
    const fits = (await stat(file)).size <= LIMITS.fileBytesMax;
    yield { folder: basename(dirname(file)), text: fits ? await readFile(file, 'utf8') : null };
  }
}

async function* readArchive(path: string): AsyncIterable<AppFile> {
  const { default: yauzl } = await import('yauzl');
  const archive = await yauzl.openPromise(path).catch((error: unknown) => {
    throw new Error('it is not a complete ZIP file', { cause: error });
  });
  for await (const entry of archive.eachEntry()) {
    const folder = APP_FILE.exec(entry.fileName)?.[1];
    if (folder === undefined) continue;
    const fits = entry.uncompressedSize <= LIMITS.fileBytesMax;
    yield { folder, text: fits ? await readText(await archive.openReadStreamPromise(entry)) : null };
  }
}

/** A ZIP file has its index at the end, so the download goes to a file under `scratch` first. */
export async function* readUrl(url: string, scratch: string, signal: AbortSignal): AsyncIterable<AppFile> {
  if (!isUrl(url)) throw new Error('it is not an http or https address');
  await mkdir(scratch, { recursive: true });
  const folder = await mkdtemp(join(scratch, 'archive-'));
  try {
    const file = join(folder, 'catalog.zip');
    await pipeline(limitSize(await download(new URL(url), signal), LIMITS.archiveBytesMax), createWriteStream(file));
    yield* readArchive(file);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

export async function download(url: URL, signal: AbortSignal, redirects = 0): Promise<IncomingMessage> {
  const response = await sendOutgoing(url, { method: 'GET', signal, idleMs: LIMITS.idleMs });
  const { statusCode, headers } = response;
  if (statusCode === 200) return response;
  response.destroy();
  if (headers.location === undefined || redirects === REDIRECTS_MAX)
    throw new Error(`the server answered with status ${statusCode}`);
  const next = new URL(headers.location, url);
  if (next.protocol !== 'https:' && next.protocol !== url.protocol)
    throw new Error('it redirects to an insecure address');
  return download(next, signal, redirects + 1);
}

export async function* limitSize(chunks: AsyncIterable<Uint8Array>, bytesMax: number): AsyncIterable<Uint8Array> {
  let length = 0;
  for await (const chunk of chunks) {
    length += chunk.length;
    if (length > bytesMax) throw new Error(`it is larger than ${formatBytes(bytesMax)}`);
    yield chunk;
  }
}
