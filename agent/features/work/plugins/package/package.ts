/** A plugin's files in memory, identified by their digest. */
import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import { Fault } from '#core/errors/fault.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { FILE_NAME, type Manifest, MANIFEST_FILE } from '../model/manifest.ts';
import { parseManifest } from './parse-manifest.ts';

export type Files = ReadonlyMap<string, Uint8Array>;

export interface Package {
  readonly files: Files;
  readonly digest: string;
  readonly manifest: Manifest;
}

const IGNORED = /^\.|^node_modules$|~$|^#.*#$/;
const ENCODING_BYTES_MAX = 64 * 1024;
const encoded = z.array(z.tuple([z.string(), z.instanceof(Uint8Array)]));

const invalid = (text: string): Fault => new Fault(errors.invalidPlugin, `file check failed: ${text}`);

export function sha256(data: Uint8Array | string): string {
  return createHash('sha256').update(data).digest('hex');
}

/** Returns each file's name and SHA-256 hash, sorted by name. */
export function hashesOf(files: Files): (readonly [name: string, hash: string])[] {
  return [...files].map(([name, bytes]) => [name, sha256(bytes)] as const).sort(([a], [b]) => (a < b ? -1 : 1));
}

export function digestOf(files: Files): string {
  return sha256(JSON.stringify(hashesOf(files)));
}

export function packageOf(entries: Iterable<readonly [string, Uint8Array]>): Package {
  const list = [...entries];
  checkNames(list.map(([name]) => name));
  checkSize(list.reduce((sum, [, bytes]) => sum + bytes.length, 0));
  const files = new Map(list);
  const text = files.get(MANIFEST_FILE);
  if (text === undefined) throw invalid(`there is no ${MANIFEST_FILE}`);
  const manifest = parseManifest(text);
  if (!files.has(manifest.main))
    throw invalid(`${MANIFEST_FILE} names ${manifest.main} as \`main\`, and there is no such file`);
  return { files, digest: digestOf(files), manifest };
}

/** Reads the files of a plugin's folder, skipping hidden files, editor backups and node_modules. */
export function readFiles(folder: string): Files {
  try {
    const names = readdirSync(folder).filter((name) => !IGNORED.test(name));
    if (!names.includes(MANIFEST_FILE)) throw invalid(`there is no ${MANIFEST_FILE} in ${folder}`);
    checkNames(names);
    const sizes = names.map((name) => {
      const stats = lstatSync(join(folder, name));
      if (stats.isFile()) return stats.size;
      throw invalid(
        `${name} is ${stats.isDirectory() ? 'a folder' : 'a link or special file'}; a plugin is one folder of plain files`,
      );
    });
    checkSize(sizes.reduce((sum, size) => sum + size, 0));
    return new Map(names.map((name) => [name, readFileSync(join(folder, name))]));
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) throw invalid(`${folder}: ${fileTrouble(error)}`);
    throw error;
  }
}

export function encodePackage({ files }: Package): Uint8Array {
  return pack([...files]);
}

export async function receivePackage(chunks: AsyncIterable<Uint8Array>): Promise<Package> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    checkSize(bytes - ENCODING_BYTES_MAX);
    parts.push(chunk);
  }
  const entries = encoded.safeParse(unpack(Buffer.concat(parts)));
  if (!entries.success) throw invalid('the upload is not a plugin package');
  return packageOf(entries.data);
}

function checkNames(names: readonly string[]): void {
  if (names.length > LIMITS.filesMax)
    throw invalid(`it has ${String(names.length)} files; at most ${String(LIMITS.filesMax)} are allowed`);
  const seen = new Set<string>();
  for (const name of names) {
    if (!FILE_NAME.test(name))
      throw invalid(
        `${JSON.stringify(name.slice(0, 80))} is not a valid name; use up to 64 ASCII letters, digits and . _ -`,
      );
    if (seen.has(name.toLowerCase())) throw invalid(`two files are named ${name}, ignoring case`);
    seen.add(name.toLowerCase());
  }
}

function checkSize(bytes: number): void {
  if (bytes > LIMITS.packageBytesMax) throw invalid(`the files are larger than ${formatBytes(LIMITS.packageBytesMax)}`);
}
