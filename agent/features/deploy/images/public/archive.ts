/** Reads what `docker save` and `podman save` write: Docker's archive format, or an OCI layout. */
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { extract } from 'tar-stream';
import * as z from 'zod';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { compressionOf, MAGIC_BYTES } from './compression.ts';
import { errors } from './errors.ts';
import {
  type Descriptor,
  descriptor,
  digestOf,
  hexOf,
  INDEX_DEPTH_MAX,
  manifestOrIndex,
  OCI,
  parseDocument,
  plainManifest,
} from './manifests.ts';

const dockerManifest = z.array(
  z.object({ Config: z.string(), RepoTags: z.array(z.string()).nullish(), Layers: z.array(z.string()) }),
);
const indexEntry = descriptor.extend({ annotations: z.record(z.string(), z.string()).default({}) });
/** Docker 25 writes null for an image without a name. */
const ociIndex = z.object({ manifests: z.array(indexEntry).nullable() });

export interface Blob extends Descriptor {
  readonly file: string;
}

export interface Archive {
  readonly images: readonly { readonly digest: string; readonly names: readonly string[] }[];
  readonly blobs: readonly Blob[];
}

/** Unpacks an image archive into `folder`, under generated file names, and returns its images and blobs. */
export async function readArchive(tar: AsyncIterable<Uint8Array>, folder: string): Promise<Archive> {
  const { files, links } = await unpack(tar, folder);
  const named = (path: string): Blob => {
    const found = files.get(links.get(posix.normalize(path)) ?? posix.normalize(path));
    if (found === undefined)
      throw new Fault(errors.invalidContainerImage, `the archive has no ${path}`, {
        next: 'Create it with `docker save` or `podman save`, not with `export`.',
      });
    return found;
  };
  if (files.has('index.json')) {
    const entries = parseDocument(ociIndex, await readFile(named('index.json').file), 'index.json').manifests ?? [];
    // manifest.json names only one platform of an image.
    const hasPlatforms = entries.some(({ mediaType }) => /index|list/.test(mediaType));
    const hasRepeatedName = new Set(entries.map(nameOf)).size < entries.length;
    if (hasPlatforms || hasRepeatedName || !files.has('manifest.json')) return readLayout(entries, files, folder);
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
    const manifest = await saveDocument(plainManifest({ config, layers }), folder);
    blobs.push(config, ...layers, manifest);
    images.push({ digest: manifest.digest, names: RepoTags ?? [] });
  }
  return { images, blobs };
}

/** Returns the image name in an index entry's annotations. Returns undefined if there is none, or only a bare tag. */
function nameOf({ annotations }: z.infer<typeof indexEntry>): string | undefined {
  const name = annotations['io.containerd.image.name'] ?? annotations['org.opencontainers.image.ref.name'] ?? '';
  return /[/:]/.test(name) ? name : undefined;
}

/**
 * Reads the images of an OCI layout, leaving out platforms whose content is missing. Docker saves an image's whole
 * index, but only the platforms that it has pulled.
 */
async function readLayout(
  entries: readonly z.infer<typeof indexEntry>[],
  files: ReadonlyMap<string, Blob>,
  folder: string,
): Promise<Archive> {
  const blobs = new Map([...files].flatMap(([path, blob]) => (path.startsWith('blobs/') ? [[blob.digest, blob]] : [])));
  const indexOf = async (manifests: readonly Descriptor[]): Promise<Descriptor | undefined> => {
    if (manifests.length <= 1) return manifests[0];
    const mediaType = `${OCI}.index.v1+json`;
    const blob = await saveDocument(Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, manifests })), folder);
    blobs.set(blob.digest, blob);
    return { mediaType, digest: blob.digest, size: blob.size };
  };
  const presentOf = async (listed: readonly Descriptor[], depth: number): Promise<readonly Descriptor[]> => {
    const present: (Descriptor | undefined)[] = [];
    for (const entry of listed) {
      const blob = blobs.get(entry.digest);
      if (blob === undefined || depth > INDEX_DEPTH_MAX + 1) continue;
      const document = parseDocument(manifestOrIndex, await readFile(blob.file), 'the manifest');
      if ('manifests' in document) {
        const inner = await presentOf(document.manifests, depth + 1);
        present.push(document.manifests.every((each) => inner.includes(each)) ? entry : await indexOf(inner));
      } else if ([document.config, ...document.layers].every(({ digest }) => blobs.has(digest))) present.push(entry);
    }
    return present.filter((each) => each !== undefined);
  };
  const names = new Map<string, readonly string[]>();
  // Signatures are listed beside the image that they refer to.
  const images = entries.filter(({ annotations }) => !('io.containerd.manifest.subject' in annotations));
  for (const [key, group] of Map.groupBy(images, (entry) => nameOf(entry) ?? entry.digest)) {
    const image = await indexOf(await presentOf(group, 0));
    if (image === undefined)
      throw new Fault(errors.invalidContainerImage, `the archive lacks layers of ${key}`, {
        next: 'Pull the image, and save it again.',
      });
    names.set(image.digest, [
      ...(names.get(image.digest) ?? []),
      ...new Set(group.flatMap((entry) => nameOf(entry) ?? [])),
    ]);
  }
  return { images: [...names].map(([digest, all]) => ({ digest, names: all })), blobs: [...blobs.values()] };
}

async function saveDocument(content: Buffer, folder: string): Promise<Blob> {
  const digest = digestOf(content);
  const file = join(folder, hexOf(digest));
  await writeFile(file, content);
  return { file, digest, size: content.length, mediaType: '' };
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
      let start = Buffer.alloc(0);
      const content = async function* (): AsyncGenerator<Buffer> {
        for await (const chunk of entry as AsyncIterable<Buffer>) {
          if (start.length < MAGIC_BYTES) start = Buffer.concat([start, chunk.subarray(0, MAGIC_BYTES)]);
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
          mediaType: `tar+${compressionOf(start) ?? ''}`,
        });
      else if (type === 'symlink' || type === 'link')
        links.set(path, posix.join(type === 'link' ? '' : posix.dirname(path), linkname));
    }
  };
  await Promise.all([pipeline(tar, entries as unknown as NodeJS.WritableStream), save()]).catch((cause: unknown) => {
    if (cause instanceof Fault) throw cause;
    throw new Fault(errors.invalidContainerImage, `the archive cannot be unpacked: ${messageOf(cause)}`, { cause });
  });
  return { files, links };
}
