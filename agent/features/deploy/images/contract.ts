/** What the images feature offers to clients and other features. */
import * as z from 'zod';
import type { BundledFile, LoadedImage } from '#agent/platform/workloads/containers.ts';
import type { ApiMethodSpec, Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { digestSchema, imagePin, type ImagePin, imageReference } from '#agent/platform/workloads/container-spec.ts';
import { errors } from './public/errors.ts';
import { parseMirrors } from './mirrors.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import { IMAGE_KEYS, imageRecord } from './records.ts';
import { tagsFor } from './reference.ts';
import { READ_IMAGES } from './public/rights.ts';

/**
 * Returns a reason for an approver to doubt that `digest` is the image that the name `image` suggests, or undefined if
 * there is none. `read` looks up a full key in the key-value store.
 */
export function doubtAbout(image: string, digest: string, read: (key: string) => unknown): string | undefined {
  const record = imageRecord.safeParse(read(`images/${IMAGE_KEYS}${digest}`)).data;
  if (record === undefined) return 'the mesh does not have yet';
  const { name, tags, pushers = {} } = record;
  const tag = tagsFor(image).find((each) => each === name || tags.includes(each));
  if (tag === undefined) return `is stored as ${name}`;
  return pushers[tag] && `${pushers[tag]} pushed without an admin's key`;
}

export const bundle = z
  .array(
    z.strictObject({
      path: z
        .string()
        .refine((path) => path === '' || path.split('/').every((part) => /^(?!\.\.?$)[^\0]+$/.test(part)), {
          error: 'expected a relative path without ".."',
        }),
      mode: z.int().transform((mode) => mode & 0o777),
      content: z.base64().nullable().describe('null for a folder'),
    }),
  )
  .readonly();

const tagCheck = z.discriminatedUnion('state', [
  z.object({ state: z.literal('known'), digest: digestSchema }),
  z.object({ state: z.literal('checking') }),
  z.object({ state: z.literal('failed'), cause: z.string() }),
]);
export type TagCheck = z.infer<typeof tagCheck>;

export const imageView = imagePin.extend({
  name: z.string().describe('the name under which it was last stored'),
  tags: z.array(z.string()).describe('the names that stand for it now'),
  bytes: z.number().describe('as stored, for all its architectures'),
  isPushed: z.boolean(),
  isFromDocker: z.boolean().optional().describe('`app up --from-docker` has copied it'),
  usedBy: z.array(z.string()),
});
export type ImageView = z.infer<typeof imageView>;

const query = z.strictObject({
  image: imageReference,
  refresh: z.boolean().default(false).describe('ask the registry even if the mesh has this name'),
  replace: z.boolean().default(false).describe('ask it even if the name was pushed'),
  running: digestSchema
    .optional()
    .describe('the image that the caller runs under this name; a copy from Docker stays until the name changes'),
});
const progress = z.object({ text: z.string(), pin: imagePin.optional().describe('in the last item') });
export type PullProgress = z.infer<typeof progress>;

const buildOptions = {
  dockerfile: z.string().max(LIMITS.dockerfileCharactersMax).describe('its text'),
  args: z.record(z.string().regex(/^[\w.-]+$/), z.string().max(10_000)).default({}),
  target: z.string().max(200).default('').describe('a stage; default: the last'),
  noCache: z.boolean().default(false),
  secrets: z.record(z.string(), z.base64()).default({}).describe('for `RUN --mount=type=secret`, by ID'),
  imageContexts: z.record(z.string(), imageReference).default({}).describe('images that replace these names'),
  listing: z
    .object({
      id: z.string().regex(/^[0-9a-f]{64}$/),
      contexts: z.array(z.string()).readonly(),
    })
    .optional()
    .describe('set by `app up`, which sends a list of the files and only those that the builder lacks'),
};
const buildRequest = z.strictObject({
  ...buildOptions,
  image: imageReference
    .optional()
    .describe('the name that it will get; no cached step is then older than the image that has this name'),
  templates: z
    .record(z.string(), buildOptions.dockerfile)
    .optional()
    .describe("balena's templates, by what follows `Dockerfile.` in their names; they replace `dockerfile`"),
  siblings: z
    .record(imageReference, digestSchema.nullable())
    .default({})
    .describe('images that are built with this one; null for those that are not built yet'),
  pull: z.boolean().default(false).describe('ask the registries for newer base images'),
  on: z.array(nodeReference).readonly().default([]).describe('with `needs`, the nodes that will run it'),
  needs: z.string().max(1_000).default(''),
});
export type BuildRequest = z.infer<typeof buildRequest>;
const nodeBuild = z.object({
  ...buildOptions,
  images: z.record(z.string(), digestSchema).describe('each image that the Dockerfile names'),
  cacheScope: z.string().default('').describe('only steps and cache mounts of builds with this scope are used'),
  onlyReceives: z
    .boolean()
    .default(false)
    .describe('take the files and report those that are missing, but build nothing'),
});
export type NodeBuild = z.infer<typeof nodeBuild>;
const buildProgress = z.object({
  text: z.string(),
  digest: digestSchema.optional().describe('in the last item'),
  missingFiles: z.array(z.int()).optional().describe('positions in the listing; repeat the request with these files'),
  missingSibling: z.string().optional().describe('build this one of `siblings`, and repeat the request'),
});
export type BuildProgress = z.infer<typeof buildProgress>;

const imageUse = z.object({
  digest: digestSchema,
  user: z.string(),
  protectedNames: z.array(z.string()).optional().describe('under which a protected service uses it'),
});
export type ImageUse = z.infer<typeof imageUse>;

/**
 * The API method that lists the images a feature uses. Each feature that refers to images by digest declares it as
 * `FEATURE.images`. It must fail rather than respond from a stale copy of the key-value store.
 */
export const imagesInUseMethod = {
  summary: 'The images and files that are needed now or for a rollback.',
  role: 'viewer',
  risk: 'read',
  touches: 'unprotected',
  input: nothing,
  output: z.array(imageUse),
} as const satisfies ApiMethodSpec;

export const settings = z.object({
  insecure: z.string().default('').describe('registries without TLS, as HOST:PORT, separated by commas'),
  mirrors: z
    .string()
    .refine((text) => parseMirrors(text) !== undefined, {
      error: 'expected URL or REGISTRY=URL, such as http://nas:5000',
    })
    .default('')
    .describe('asked before the registry: URL for Docker Hub, or REGISTRY=URL, separated by commas'),
  proxy: z
    .string()
    .regex(/^(?:(?:https?:\/\/)?[\w.:[\]-]+\/?)?$/, {
      error: 'expected an address without a password, such as http://nas:3128',
    })
    .default('')
    .describe("the proxy for registries with TLS; by default, the agent's variable https_proxy"),
});

export const contract = {
  api: {
    'images.resolve': {
      summary: 'The digest and architectures that a name stands for. Stores nothing.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: query.extend({
        storedOnly: z.boolean().optional().describe('ask no registry'),
        withVolumes: z.boolean().default(false),
      }),
      output: imagePin.extend({
        volumes: z
          .array(z.string())
          .readonly()
          .optional()
          .describe('with `withVolumes`: the folders that it declares as volumes; absent if it cannot be read now'),
      }),
    },
    'images.inspect': {
      summary: 'As `images.resolve`, with the time of the build that the image states.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: query,
      output: imagePin.extend({
        createdAt: z.number().nullable(),
        isPushed: z.boolean().optional().describe('the name was pushed, so no registry was asked'),
      }),
    },
    'images.newest': {
      summary:
        'The newest digest of each of these tags of the mesh. Asks the registries in the background, and caches the results.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ images: z.array(query.shape.image).max(1_000) }),
      output: z.record(z.string(), tagCheck),
    },
    'images.pull': {
      summary: 'Fetch an image into the mesh, unless it is there.',
      timeline: 'pull the image {image}',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      input: query,
      output: progress,
      streams: 'items',
    },
    'images.list': {
      summary: 'The images in the mesh.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(imageView),
    },
    'images.missing': {
      summary: 'Which of these layers and manifests the mesh lacks.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ digests: z.array(digestSchema) }),
      output: z.array(digestSchema),
    },
    'images.get-blob': {
      summary: "A layer, manifest or configuration. Needs an admin's key, because a built image may hold secrets.",
      role: 'admin',
      risk: 'read',
      touches: { admin: READ_IMAGES },
      input: z.strictObject({ digest: digestSchema }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'images.put-blob': {
      summary: 'Store the request body as a layer or manifest.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'upload layers of images',
      isFrequent: true,
      upload: true,
      input: z.strictObject({ digest: digestSchema }),
      output: z.null(),
    },
    'images.build': {
      summary: 'Build an image for `images.tag`. The request body is its context, as a tar archive.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'build an image',
      upload: true,
      input: buildRequest,
      output: buildProgress,
      streams: 'items',
    },
    'images.tag': {
      summary: 'Name an image whose layers and manifests are stored.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'push the image {image}',
      input: z.strictObject({
        image: imageReference,
        digest: digestSchema,
        isPulled: z.boolean().default(false).describe('it is from the registry of that name'),
        fromDocker: z
          .enum(['registry', 'local'])
          .optional()
          .describe('it is a copy from Docker, which got it there; only a `local` one takes the name, if that is free'),
      }),
      output: imagePin,
    },
    'images.put-files': {
      summary: 'Store files for a container to mount. A long list goes into the request body, as JSON.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'upload files for containers',
      isFrequent: true,
      upload: true,
      input: z.strictObject({ files: bundle.optional(), dryRun: z.boolean().default(false) }),
      output: z.object({ digest: digestSchema }),
    },
    'images.prune': {
      summary: 'Remove the images that no service needs. A pushed image stays while it has a tag, unless it is named.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'remove unused images',
      input: z.strictObject({ image: imageReference.optional(), dryRun: z.boolean().default(false) }),
      output: z.array(imageView),
    },
  },
  rpc: {
    'images.load': {
      summary: "Load images of the mesh into this node's Podman.",
      access: 'work',
      touches: 'unprotected',
      input: z.object({ digests: z.array(digestSchema).max(64) }),
      output: z.null(),
    },
  },
  streams: {
    'images.own-blob': {
      summary: "A part of an image, or the files, of one of the caller's own apps.",
      access: 'read',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({ image: digestSchema, digest: digestSchema, offset: z.int().min(0) }),
      output: 'bytes',
    },
    'images.run-build': {
      summary: 'Build an image on this node, and store its layers.',
      activity: 'tasks',
      timeline: 'build an image',
      access: 'work',
      touches: 'computed',
      input: nodeBuild,
      upload: 'bytes',
      output: buildProgress,
    },
  },
  highRiskCommands: {
    'images.setup': { summary: 'Install Podman, btrfs-progs and restic.', risk: 'policy', input: z.object({}) },
  },
  events: { IMAGE_CHANGED: 'an image was pushed or removed' },
  settings,
  errors,
} as const satisfies Contract;

export interface Images {
  /** Installs Podman, btrfs-progs and restic on this node. Call it only from an approved operation. */
  setUp(): Promise<string>;
  /**
   * Resolves an image name to its digest, and fetches the image into the mesh if it is missing. With `dryRun`, only
   * queries the registry.
   */
  pin(image: string, dryRun: boolean): Promise<ImagePin>;
  /** Returns who pushed this digest under the name `image` without an admin's key, or undefined if nobody did. */
  pusherOf(image: string, digest: string): string | undefined;
  /** Ensures that this node's Podman has the images with these digests. A long download reports its progress. */
  load(digests: readonly string[], onProgress?: (text: string) => void): Promise<readonly LoadedImage[]>;
  /** Loads an image like `load`, but assumes that an image which was loaded earlier is still there. */
  preload(digest: string): Promise<void>;
  preloadFiles(digest: string): Promise<void>;
  files(digest: string): Promise<readonly BundledFile[]>;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    images: typeof contract;
  }
  interface Provided {
    images: Images;
  }
}
