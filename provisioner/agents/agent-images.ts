/**
 * Finds the agent executables: in a folder that the user names, embedded in this program, or beside it. The compressed file is sent as it is, and verified by
 * the SHA-256 of its content.
 */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import * as z from 'zod';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { embeddedAsset } from '#core/node/embedded-asset.ts';
import type { AgentArch } from '#provisioner/inspect/judge.ts';
import { archiveOf, type AgentImage } from '#provisioner/plan/step.ts';
import { packageFolder } from '#core/node/npm-package.ts';
import { messageOf } from '#core/node/command-line/report.ts';

export interface AgentImages {
  /** Where the agents were found, as shown in messages: `inside this program` or `/opt/agents`. */
  readonly where: string;
  readonly available: readonly AgentArch[];
  /**
   * Returns the size and digest of the agent for `arch`, measured once per run. Pass `zstd` if the target can unpack
   * zstd.
   */
  describe(arch: AgentArch, zstd?: boolean): Promise<AgentImage>;
  /** Opens a new stream of the agent's compressed file. */
  open(image: AgentImage): Readable;
}

const arches: readonly AgentArch[] = ['x64', 'arm64'];
const indexName = 'agents.json';
const indexSchema = z.object({
  agents: z.partialRecord(
    z.enum(['x64', 'arm64']),
    z.object({
      bytes: z.number().int().positive(),
      sha256: z.string().regex(/^[0-9a-f]{64}$/),
      gzipBytes: z.number().int().positive(),
      zstdBytes: z.number().int().positive().optional(),
    }),
  ),
});
const chunkBytes = 262_144;

/** Find the agents: `--agents FOLDER` first, then inside the program, then beside it. */
export function findAgentImages(folder: string | null, programPath: string = process.execPath): AgentImages {
  if (folder !== null) {
    const found = fromFolder(folder);
    if (found.available.length === 0)
      throw new Fault(
        ERROR_CODE.noAgentForArchitecture,
        `${folder} contains no agent (looked for ${arches.map(fileName).join(', ')})`,
      );
    return found;
  }
  const embedded = fromAssets();
  return embedded.available.length > 0 ? embedded : fromFolder(packageFolder() ?? dirname(programPath));
}

function fileName(arch: AgentArch): string {
  return `robonet-linux-${arch}.gz`;
}

function fromFolder(folder: string): AgentImages {
  return imagesOf(folder, {
    index: existsSync(join(folder, indexName)) ? readFileSync(join(folder, indexName), 'utf8') : null,
    size: (name) => (existsSync(join(folder, name)) ? statSync(join(folder, name)).size : undefined),
    open: (name) => createReadStream(join(folder, name), { highWaterMark: chunkBytes }),
  });
}

function fromAssets(): AgentImages {
  const index = embeddedAsset(indexName);
  return imagesOf('inside this program', {
    index: index === undefined ? null : Buffer.from(index).toString('utf8'),
    size: (name) => embeddedAsset(name)?.length,
    open: (name) => Readable.from(slices(embeddedAsset(name) ?? new Uint8Array(0)), { objectMode: false }),
  });
}

interface Source {
  readonly index: string | null;
  /** Returns a file's size in bytes, or undefined if the file is missing. */
  readonly size: (name: string) => number | undefined;
  readonly open: (name: string) => Readable;
}

function imagesOf(where: string, source: Source): AgentImages {
  const known = new Map<AgentArch, Promise<AgentImage>>();
  const available = arches.filter((arch) => source.size(fileName(arch)) !== undefined);
  return {
    where,
    available,
    open: (image) => source.open(archiveOf(image).name),
    describe: (arch, zstd = false) => {
      if (!available.includes(arch)) {
        const there = available.length === 0 ? 'none' : available.join(', ');
        return Promise.reject(
          new Fault(ERROR_CODE.noAgentForArchitecture, `there is no agent for ${arch} (${where} has: ${there})`),
        );
      }
      const described = known.get(arch) ?? describe(arch, where, source);
      known.set(arch, described);
      return zstd ? described.then((image) => withZstd(image, source)) : described;
    },
  };
}

/**
 * Returns an agent's sizes and digest from the build's index if the index matches the file's size. Otherwise unpacks
 * the file to measure them.
 */
async function describe(arch: AgentArch, where: string, source: Source): Promise<AgentImage> {
  const gzipBytes = source.size(fileName(arch)) ?? 0;
  const entry = indexEntry(arch, source);
  if (entry !== undefined && entry.gzipBytes === gzipBytes)
    return { arch, bytes: entry.bytes, gzipBytes, sha256: entry.sha256 };
  const hash = createHash('sha256');
  let bytes = 0;
  try {
    await pipeline(source.open(fileName(arch)), createGunzip(), async (unpacked: AsyncIterable<Buffer>) => {
      for await (const chunk of unpacked) {
        bytes += chunk.length;
        hash.update(chunk);
      }
    });
  } catch (error) {
    throw new Fault(
      ERROR_CODE.noAgentForArchitecture,
      `${fileName(arch)} (${where}) cannot be unpacked: ${messageOf(error)}`,
      {
        cause: error,
      },
    );
  }
  return { arch, bytes, gzipBytes, sha256: hash.digest('hex') };
}

/**
 * Returns the image with its zstd file selected, if the index shows that this file holds the same agent. Otherwise
 * returns it unchanged.
 */
function withZstd(image: AgentImage, source: Source): AgentImage {
  const entry = indexEntry(image.arch, source);
  if (entry?.zstdBytes === undefined || entry.sha256 !== image.sha256) return image;
  const packed = { ...image, zstdBytes: entry.zstdBytes };
  return source.size(archiveOf(packed).name) === entry.zstdBytes ? packed : image;
}

function indexEntry(arch: AgentArch, source: Source): z.infer<typeof indexSchema>['agents'][AgentArch] {
  return source.index === null ? undefined : indexSchema.safeParse(jsonOf(source.index)).data?.agents[arch];
}

function* slices(bytes: Uint8Array): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += chunkBytes)
    yield Buffer.from(bytes.buffer, bytes.byteOffset + at, Math.min(chunkBytes, bytes.length - at));
}
