/**
 * Keeps a builder's cache from returning an image to layers that are older than its latest build. The index of a built
 * image states who built each architecture, and in which scope of that builder's cache. Pure.
 */
import * as z from 'zod';
import { dockerArchitecture } from './base-images.ts';
import { keyOf } from './builder/step-cache.ts';
import { descriptor } from './public/manifests.ts';

const BUILDER = 'robonet.builder';
const CACHE_SCOPE = 'robonet.cache-scope';

const builtIndex = z.object({
  manifests: z.array(
    descriptor.extend({ annotations: z.object({ [BUILDER]: z.string(), [CACHE_SCOPE]: z.string() }) }),
  ),
});

export interface Origin {
  /** The node's ID. */
  readonly builder: string;
  readonly cacheScope: string;
}

/** The image that has a name now. */
export interface LatestBuild {
  /** The image's index. Undefined if the index cannot be read. */
  readonly index: unknown;
  /** The digests of the image, and of the images that are built with it. */
  readonly digests: readonly string[];
}

export const annotationsOf = ({ builder, cacheScope }: Origin): Readonly<Record<string, string>> => ({
  [BUILDER]: builder,
  [CACHE_SCOPE]: cacheScope,
});

/** Returns undefined if no node has built the image for this architecture. */
export function originOf(latest: LatestBuild | undefined, architecture: string): Origin | undefined {
  const { manifests = [] } = builtIndex.safeParse(latest?.index).data ?? {};
  const { annotations } =
    manifests.find(({ platform }) => platform?.architecture === dockerArchitecture(architecture)) ?? {};
  return annotations && { builder: annotations[BUILDER], cacheScope: annotations[CACHE_SCOPE] };
}

/**
 * Returns the scope of its cache that a builder may use. Unless it made the latest build, that is a hash of the latest
 * digests, so no step in it is older than they are. Images that are built together get the same scope, and share steps.
 */
export function cacheScopeFor(builder: string, architecture: string, latest: LatestBuild | undefined): string {
  if (latest === undefined) return '';
  const origin = originOf(latest, architecture);
  return origin?.builder === builder ? origin.cacheScope : keyOf(latest.digests.toSorted());
}
