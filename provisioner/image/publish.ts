/** Writes the files published with an image: the compressed copy, checksum, block map, package list and Raspberry Pi Imager manifest. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { copyFile, stat, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { pathToFileURL } from 'node:url';
import { pipeline } from 'node:stream/promises';
import type { Recipe } from './recipes.ts';
import { useTool } from './tools.ts';

export interface Published {
  /** The path of the compressed image, which `bytes` and `sha256` describe. */
  readonly image: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The size of the uncompressed disk image. */
  readonly diskBytes: number;
  readonly diskSha256: string;
  /** The paths of the other files written: block map, checksum, package list and Imager manifest. */
  readonly beside: readonly string[];
}

/** The compression command. The block size is fixed, so that the output does not depend on the number of processors. */
const XZ = ['xz', '--keep', '--force', '--threads=0', '--block-size=24MiB', '-6'];
const PACK_MS_MAX = 2 * 3_600_000;

/** Compresses the image, and writes its block map, checksum, package list and Imager manifest beside it. */
export async function publish(recipe: Recipe, disk: string, packages: string): Promise<Published> {
  const image = `${disk}.xz`;
  const beside = {
    map: `${disk}.bmap`,
    sum: `${image}.sha256`,
    packages: `${disk}.packages`,
    manifest: `${disk.replace(/\.img$/, '')}.rpi-imager-manifest`,
  };
  await useTool(['bmaptool', 'create', '--output', beside.map, disk]);
  await useTool([...XZ, disk], { timeoutMs: PACK_MS_MAX });
  const diskSha256 = await sha256Of(disk);
  const sha256 = await sha256Of(image);
  const { size: diskBytes } = await stat(disk);
  const { size: bytes } = await stat(image);
  await writeFile(beside.sum, `${sha256}  ${basename(image)}\n`);
  await copyFile(packages, beside.packages);
  const published = { image, bytes, sha256, diskBytes, diskSha256, beside: Object.values(beside) };
  await writeFile(beside.manifest, `${JSON.stringify(imagerManifest(recipe, published), undefined, 2)}\n`);
  return published;
}

/**
 * The manifest that Raspberry Pi Imager needs. Its customization is off (`none`), because settings are in robonet.yaml. The URL is local; change it when
 * hosting the image elsewhere.
 */
export function imagerManifest({ summary, date, devices }: Recipe, image: Omit<Published, 'beside'>): object {
  return {
    // Imager 2 does not leave its first page until a device is chosen.
    imager: {
      devices: [
        {
          name: summary,
          description: summary,
          tags: devices,
          matching_type: 'inclusive',
          capabilities: [],
          icon: '',
          default: true,
        },
      ],
    },
    os_list: [
      {
        name: 'roboNet',
        description: `For ${summary}. Switch the board on, and open http://robonet.local.`,
        icon: '',
        url: pathToFileURL(image.image).href,
        extract_size: image.diskBytes,
        extract_sha256: image.diskSha256,
        image_download_size: image.bytes,
        image_download_sha256: image.sha256,
        release_date: date,
        devices,
        init_format: 'none',
      },
    ],
  };
}

/** SHA-256 of a file, in hexadecimal. */
export async function sha256Of(path: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path, { highWaterMark: 1_048_576 }), hash);
  return hash.digest('hex');
}
