/** This node's verified copy of the release's PC image and boot files. */
import { createWriteStream, readdirSync, rmSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { Releases } from '../public/releases.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { ensureDirectory } from '#core/node/disk.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { sha256Of } from '#provisioner/image/publish.ts';
import { NETBOOT_FILES, type NetbootFile, releasedName } from '../public/netboot-files.ts';

const IMAGE = /^robonet-mini-pc\.img\.(?:xz|zst)$/;
const INDEX = { name: 'netboot.json', isCache: true };
const SPARE_BYTES = 512 * 1024 ** 2;

const entry = z.object({ file: z.string(), bytes: z.int().min(1), sha256: z.string().regex(/^[\da-f]{64}$/) });
type Entry = z.output<typeof entry>;
const index = z.object({ stamp: z.string(), files: z.array(entry) });

export type ReleaseCopy = (name: NetbootFile | 'image') => Entry & { readonly path: string };

export const copyFolder = ({ directory }: Platform): string => join(directory, 'netboot');

export const releasesOf = async ({ use }: Platform): Promise<Releases> => (await use('onboarding')).releases();

/**
 * Downloads and verifies the release's PC image and boot files, and returns their look-up. A complete copy needs no
 * contact with `url` until the role has another `revision` or the agent is updated.
 */
export async function copyRelease(
  platform: Platform,
  { url, revision, signal }: { readonly url: string; readonly revision: number; readonly signal: AbortSignal },
): Promise<ReleaseCopy> {
  const folder = copyFolder(platform);
  const stamp = `${buildIdentity.build} ${revision}`;
  const stored = platform.state.file(INDEX).readJson((json) => index.parse(json)).value;
  const pathOf = ({ sha256 }: Entry): string => join(folder, sha256);
  const sizeOf = (file: Entry): number => statSync(pathOf(file), { throwIfNoEntry: false })?.size ?? 0;
  const isComplete = stored?.stamp === stamp && stored.files.every((file) => sizeOf(file) === file.bytes);
  const releases = await releasesOf(platform);
  const offered = isComplete ? stored.files : await releases.files(url, signal);
  const copy: ReleaseCopy = (name) => {
    const found = offered.find(({ file }) => (name === 'image' ? IMAGE.test(file) : file === releasedName(name)));
    if (found === undefined) throw new Error(`the release at ${url} was made without the PC image`);
    return { ...entry.parse(found), path: pathOf(found) };
  };
  const files = [...NETBOOT_FILES, 'image' as const].map(copy);

  ensureDirectory(folder);
  for (const name of readdirSync(folder)) if (!files.some(({ sha256 }) => sha256 === name)) rmSync(join(folder, name));
  for (const file of files) {
    const offset = sizeOf(file);
    if (offset < file.bytes) {
      requireSpace(folder, file.bytes - offset);
      await pipeline(releases.read(url, file, offset, signal), createWriteStream(file.path, { flags: 'a' }));
    }
    if ((await sha256Of(file.path)) === file.sha256) continue;
    rmSync(file.path);
    if (isComplete) throw new Error(`its copy of ${file.file} was damaged, and is downloaded again`);
    throw new Error(`${file.file} from ${url} does not match the signed manifest`);
  }
  platform.state.file(INDEX).writeJson({ stamp, files });
  return copy;
}

function requireSpace(folder: string, bytes: number): void {
  const { bavail, bsize } = statfsSync(folder);
  const lacking = bytes + SPARE_BYTES - bavail * bsize;
  if (lacking > 0) throw new Error(`the PC image needs ${formatBytes(lacking)} more free space on this node`);
}
