/** Reads what `docker save` and `podman save` write: Docker's archive format, or an OCI layout. */
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { extract } from 'tar-stream';
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { errors } from './errors.ts';
import { type Descriptor, digestOf, parseDocument, plainManifest } from './manifests.ts';

const MAGIC = { '1f8b': 'gzip', '28b5': 'zstd' } as Readonly<Record<string, string>>;
const dockerManifest = z.array(
  z.object({ Config: z.string(), RepoTags: z.array(z.string()).nullish(), Layers: z.array(z.string()) }),
);
const ociIndex = z.object({
  manifests: z.array(z.object({ digest: z.string(), annotations: z.record(z.string(), z.string()).default({}) })),
});

export interface Blob extends Descriptor {
  readonly file: string;
}

export interface Archive {
  readonly images: readonly { readonly digest: string; readonly names: readonly string[] }[];
  readonly blobs: readonly Blob[];
}

/** Unpacks it into `folder`, under names of its own. */
export async function readArchive(tar: AsyncIterable<Uint8Array>, folder: string): Promise<Archive> {
  const { files, links } = await unpack(tar, folder);
  const named = (path: string): Blob => {
    const found = files.get(links.get(posix.normalize(path)) ?? posix.normalize(path));
    if (found === undefined)
      throw new Fault(errors['RN-IMAGE-006'], `the archive has no ${path}`, {
        next: 'Create it with `docker save` or `podman save`, not with `export`.',
      });
    return found;
  };
  if (!files.has('manifest.json') && files.has('index.json')) {
    const { manifests } = parseDocument(ociIndex, await readFile(named('index.json').file), 'index.json');
    const nameOf = (annotations: Record<string, string>): string =>
      annotations['io.containerd.image.name'] ?? annotations['org.opencontainers.image.ref.name'] ?? '';
    return {
      // The annotation may be a bare tag.
      images: manifests.map(({ digest, annotations }) => ({
        digest,
        names: [nameOf(annotations)].filter((name) => /[/:]/.test(name)),
      })),
      blobs: [...files].flatMap(([path, blob]) => (path.startsWith('blobs/') ? [blob] : [])),
    };
  }
  const images: Archive['images'][number][] = [];
  const blobs: Blob[] = [];
  for (const { Config, RepoTags, Layers } of parseDocument(
    dockerManifest,
    await readFile(named('manifest.json').file),
    'manifest.json',
  )) {
    const config = named(Config);
    const layers = Layers.map(named);
    const manifest = plainManifest({ config, layers });
    const file = join(folder, `manifest-${String(images.length)}`);
    await writeFile(file, manifest);
    blobs.push(config, ...layers, { file, digest: digestOf(manifest), size: manifest.length, mediaType: '' });
    images.push({ digest: digestOf(manifest), names: RepoTags ?? [] });
  }
  return { images, blobs };
}

async function unpack(
  tar: AsyncIterable<Uint8Array>,
  folder: string,
): Promise<{ files: Map<string, Blob>; links: Map<string, string> }> {
  const files = new Map<string, Blob>();
  const links = new Map<string, string>();
  const entries = extract();
  const save = async (): Promise<void> => {
    let count = 0;
    for await (const entry of entries) {
      const { name, type, linkname, size } = entry.header;
      const path = posix.normalize(name);
      count += 1;
      const file = join(folder, String(count));
      const sum = createHash('sha256');
      let start = '';
      const content = async function* (): AsyncGenerator<Buffer> {
        for await (const chunk of entry as AsyncIterable<Buffer>) {
          if (start.length < 4) start += chunk.toString('hex', 0, 2);
          sum.update(chunk);
          yield chunk;
        }
      };
      await writeFile(file, content());
      if (type === 'file')
        files.set(path, {
          file,
          size,
          digest: `sha256:${sum.digest('hex')}`,
          mediaType: `tar+${MAGIC[start.slice(0, 4)] ?? ''}`,
        });
      else if (type === 'symlink' || type === 'link')
        links.set(path, posix.join(type === 'link' ? '' : posix.dirname(path), linkname));
    }
  };
  await Promise.all([pipeline(tar, entries as unknown as NodeJS.WritableStream), save()]).catch((cause: unknown) => {
    throw new Fault(errors['RN-IMAGE-006'], `the archive cannot be unpacked: ${messageOf(cause)}`, { cause });
  });
  return { files, links };
}
