/** The documents of the OCI image format and of Docker's, which differs in its media types. Pure. */
import { createHash, hash } from 'node:crypto';
import * as z from 'zod';
import type { LoadedImage } from '#agent/platform/workloads/containers.ts';
import { containerPath, digestSchema } from '#agent/platform/workloads/container-spec.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { IMAGE_LIMITS as LIMITS } from './limits.ts';

export const OCI = 'application/vnd.oci.image';
export const MANIFEST_TYPES = [
  `${OCI}.index.v1+json`,
  `${OCI}.manifest.v1+json`,
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
];
export const INDEX_DEPTH_MAX = 2;
const NANOSECONDS_PER_MS = 1e6;

const platform = z.object({ os: z.string(), architecture: z.string(), variant: z.string().optional() });
export const descriptor = z.object({
  mediaType: z.string().default(''),
  digest: digestSchema,
  size: z.int().min(0),
  platform: platform.optional(),
});
export type Descriptor = z.infer<typeof descriptor>;

export const manifest = z.object({ config: descriptor, layers: z.array(descriptor) });
export const manifestOrIndex = z.union([manifest, z.object({ manifests: z.array(descriptor) })]);

const configuration = platform.extend({
  created: z.string().catch(''),
  rootfs: z.object({ diff_ids: z.array(z.string()) }).catch({ diff_ids: [] }),
  config: z
    .object({
      Volumes: z.record(z.string(), z.unknown()).nullish(),
      Healthcheck: z
        .object({
          Test: z.array(z.string()),
          Interval: z.number(),
          Timeout: z.number(),
          StartPeriod: z.number(),
          Retries: z.number(),
        })
        .partial()
        .nullish(),
    })
    .nullish(),
});

export const digestOf = (bytes: Uint8Array): string => `sha256:${hash('sha256', bytes)}`;
export const hexOf = (digest: string): string => digest.slice('sha256:'.length);

export function parseDocument<Document>(schema: z.ZodType<Document>, bytes: Uint8Array, what: string): Document {
  try {
    return schema.parse(JSON.parse(Buffer.from(bytes).toString()));
  } catch (cause) {
    throw new Fault(errors.invalidContainerImage, `${what} is not in a format of OCI or of Docker 1.10 and later`, {
      cause,
    });
  }
}

/**
 * Passes `content` through, and throws instead of ending if it does not match `digest`. Also throws once it exceeds
 * `bytesMax`.
 */
export async function* verified(
  content: AsyncIterable<Uint8Array>,
  digest: string,
  bytesMax: number,
): AsyncGenerator<Uint8Array> {
  const sum = createHash('sha256');
  let bytes = 0;
  for await (const chunk of content) {
    bytes += chunk.length;
    if (bytes > bytesMax)
      throw new Fault(errors.invalidContainerImage, `${digest} is larger than ${String(bytesMax)} bytes`);
    sum.update(chunk);
    yield chunk;
  }
  if (sum.digest('hex') !== hexOf(digest))
    throw new Fault(errors.invalidContainerImage, `the content of ${digest} does not match its digest`);
}

export async function readAll(
  content: AsyncIterable<Uint8Array>,
  bytesMax: number = LIMITS.documentBytesMax,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of content) {
    bytes += chunk.length;
    if (bytes > bytesMax)
      throw new Fault(errors.invalidContainerImage, `a document is larger than ${String(bytesMax)} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Returns the name of a platform's architecture as `--needs arch=` spells it. */
function architectureOf({ os, architecture }: z.infer<typeof platform>): string {
  const name = architecture === 'amd64' ? 'x64' : architecture;
  return os === 'linux' ? name : `${os}/${name}`;
}

/** An image for one architecture. */
export interface Variant extends z.infer<typeof manifest> {
  readonly architecture: string;
  readonly digest: string;
  /** The creation time in the image's configuration, in milliseconds since the epoch, or null if it has none. */
  readonly createdAt: number | null;
  /** The digests of the uncompressed layers. */
  readonly diffIds: readonly string[];
  readonly settings: Omit<LoadedImage, 'digest'>;
}

/** Reads a manifest or blob, and returns its content after verifying it against the digest. */
export type ReadDocument = (digest: string, kind: 'manifests' | 'blobs') => Promise<Uint8Array>;

/**
 * Returns an image's variants for the wanted architectures, and the names of all architectures that the image offers.
 */
export async function variantsOf(
  digest: string,
  wanted: readonly string[],
  read: ReadDocument,
  depth = 0,
): Promise<{ readonly variants: readonly Variant[]; readonly offered: readonly string[] }> {
  const document = parseDocument(manifestOrIndex, await read(digest, 'manifests'), 'the manifest');
  if ('config' in document) {
    const { config, created, rootfs, ...built } = parseDocument(
      configuration,
      await read(document.config.digest, 'blobs'),
      "the image's configuration",
    );
    const architecture = architectureOf(built);
    const stated = { createdAt: Date.parse(created) || null, diffIds: rootfs.diff_ids };
    return {
      variants: wanted.includes(architecture)
        ? [{ ...document, ...stated, architecture, digest, settings: settingsOf(config) }]
        : [],
      offered: [architecture],
    };
  }
  if (depth > INDEX_DEPTH_MAX)
    throw new Fault(errors.invalidContainerImage, "the image's indexes are nested too deeply");
  const variants = new Map<string, Variant>();
  const offered = new Set<string>();
  // The baseline of an architecture comes before variants such as amd64/v3.
  for (const entry of document.manifests.toSorted((a, b) =>
    (a.platform?.variant ?? '').localeCompare(b.platform?.variant ?? ''),
  )) {
    const architecture = entry.platform && architectureOf(entry.platform);
    // Signatures and other attestations have the operating system "unknown".
    if (entry.platform?.os === 'unknown') continue;
    if (architecture !== undefined) offered.add(architecture);
    if (architecture !== undefined && (!wanted.includes(architecture) || variants.has(architecture))) continue;
    const inner = await variantsOf(entry.digest, wanted, read, depth + 1);
    for (const name of inner.offered) offered.add(name);
    for (const variant of inner.variants)
      if (!variants.has(variant.architecture)) variants.set(variant.architecture, variant);
  }
  return { variants: [...variants.values()], offered: [...offered] };
}

function settingsOf(config: z.infer<typeof configuration>['config']): Variant['settings'] {
  const {
    Test: [kind, ...words] = [],
    Interval = 0,
    Timeout = 0,
    StartPeriod = 0,
    Retries: retries = 0,
  } = config?.Healthcheck ?? {};
  const [intervalMs, timeoutMs, startPeriodMs] = [Interval, Timeout, StartPeriod].map((time) =>
    Math.ceil(time / NANOSECONDS_PER_MS),
  );
  const command = kind === 'CMD' ? words : kind === 'CMD-SHELL' ? ['/bin/sh', '-c', ...words] : [];
  return {
    volumes: [
      ...new Set(Object.keys(config?.Volumes ?? {}).flatMap((path) => containerPath.safeParse(`/${path}`).data ?? [])),
    ],
    healthCheck: { command, intervalMs, timeoutMs, startPeriodMs, retries },
  };
}

/**
 * Returns an OCI manifest without annotations, which Podman would pass to the runtime, and without alternative URLs for
 * the layers.
 */
export function plainManifest({ config, layers }: z.infer<typeof manifest>): Buffer {
  const plain = ({ digest, size }: Descriptor, type: string): Descriptor => ({
    mediaType: `${OCI}.${type}`,
    digest,
    size,
  });
  const compressionOf = ({ mediaType }: Descriptor): string =>
    /[+.](gzip|zstd)$/.exec(mediaType)?.[0].replace('.', '+') ?? '';
  return Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: `${OCI}.manifest.v1+json`,
      config: plain(config, 'config.v1+json'),
      layers: layers.map((layer) => plain(layer, `layer.v1.tar${compressionOf(layer)}`)),
    }),
  );
}
