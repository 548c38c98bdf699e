/** Finds the Compose files of a catalogue in a folder, a ZIP file or a download. */
import { createWriteStream } from 'node:fs';
import { glob, mkdir, mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { download, limitSize } from '#core/node/download.ts';
import { CATALOG_LIMITS as LIMITS } from './limits.ts';

const APP_FILE = /(?:^|\/)Apps\/([^/]+)\/docker-compose\.ya?ml$/i;

export interface AppFile {
  readonly folder: string;
  /** The text of the app's Compose file, or null if the file is too large. */
  readonly text: string | null;
}

export const isUrl = (source: string): boolean => /^https?:\/\//i.test(source);

/** Yields the apps' Compose files from `path`, which is a ZIP file, a catalogue's folder or its Apps folder. */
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

/**
 * Downloads a catalogue's ZIP file and yields the apps' Compose files. The download is first saved under `scratch`,
 * because a ZIP file has its index at the end.
 */
export async function* readUrl(url: string, scratch: string, signal: AbortSignal): AsyncIterable<AppFile> {
  if (!isUrl(url)) throw new Error('it is not an http or https address');
  await mkdir(scratch, { recursive: true });
  const folder = await mkdtemp(join(scratch, 'archive-'));
  try {
    const file = join(folder, 'catalog.zip');
    const response = await download(new URL(url), { signal, idleMs: LIMITS.idleMs });
    await pipeline(limitSize(response, LIMITS.archiveBytesMax), createWriteStream(file));
    yield* readArchive(file);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
