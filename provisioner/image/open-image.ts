/** Unpacks or copies a user's image to a plain disk file that may be changed. Errors are reported before any card is written. */
import { decodeText } from '#core/node/text-encoding.ts';
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { sha256Of } from './publish.ts';
import { useTool } from './tools.ts';

const UNPACKERS: readonly (readonly [ending: string, tool: string])[] = [
  ['.xz', 'xz'],
  ['.zst', 'zstd'],
  ['.gz', 'gzip'],
];

/** Throws unless the image file exists. */
export async function expectImage(image: string): Promise<void> {
  if (!existsSync(image) || !(await stat(image)).isFile())
    throw new Fault(ERROR_CODE.systemImageUnusable, `there is no image ${image}`, {
      next: 'Check the path. Imager ejects a card after writing: insert it again. `provision image raspberry-pi` builds an image.',
    });
}

/** Copy or unpack the image to `disk`, after comparing it with the checksum beside it. */
export async function openImage(image: string, disk: string, signal: AbortSignal): Promise<void> {
  await expectImage(image);
  const told = existsSync(`${image}.sha256`)
    ? decodeText(await readFile(`${image}.sha256`))
        .trim()
        .split(/\s+/)[0]
    : undefined;
  if (told !== undefined && told !== (await sha256Of(image)))
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      `${basename(image)} does not match ${basename(image)}.sha256: it is truncated, corrupted or modified`,
    );
  const unpacker = UNPACKERS.find(([ending]) => image.endsWith(ending));
  if (unpacker === undefined) {
    await useTool(['cp', '--sparse=auto', '--reflink=auto', image, disk], { signal });
    return;
  }
  try {
    await useTool(['sh', '-c', '"$1" --decompress --stdout "$2" > "$3"', 'sh', unpacker[1], image, disk], {
      signal,
      timeoutMs: 3_600_000,
    });
  } catch (error) {
    if (!isFault(error, ERROR_CODE.imageToolFailed)) throw error;
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      `${basename(image)} cannot be unpacked: it is truncated or corrupted (${error.message})`,
      { cause: error },
    );
  }
}
