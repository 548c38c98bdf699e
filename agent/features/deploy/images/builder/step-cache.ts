/** What a builder remembers of the steps that it has run. Pure. */
import { hash } from 'node:crypto';
import * as z from 'zod';

const layer = z.object({
  digest: z.string(),
  /** The digest without compression, as the image's configuration states it. */
  diffId: z.string(),
  mediaType: z.string(),
});
export type Layer = z.infer<typeof layer>;
/** The files of an image, from the bottom. */
export type Layers = readonly Layer[];

export const stepCache = z.object({
  /** The layers that a step added, by the hash of the layers below and of everything that the step read. */
  steps: z.record(z.string(), z.object({ added: z.array(layer).readonly(), createdAt: z.number() })).default({}),
  /** The ID of the image in the builder's Podman that has these layers, by `keyOfLayers`. */
  images: z.record(z.string(), z.string()).default({}),
  /** The size of each layer that the builder has stored in the mesh, by digest. */
  sizes: z.record(z.string(), z.number()).default({}),
  /** How often `no_cache` has replaced the folder of a cache mount, by the hash of its ID. */
  renewals: z.record(z.string(), z.number()).default({}),
});
export type StepCache = z.infer<typeof stepCache>;

export const keyOf = (...inputs: readonly unknown[]): string => hash('sha256', JSON.stringify(inputs));

/** It uses no `diffId`, because nothing verifies those, and a base image could claim the layers of another. */
export const keyOfLayers = (layers: Layers): string => keyOf(layers.map(({ digest }) => digest));

export const uncompressedLayer = (digest: string): Layer => ({ digest, diffId: digest, mediaType: '' });
