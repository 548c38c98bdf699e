/** Copies the images that Docker's containers run into the mesh. */
import { createReadStream, mkdtempDisposableSync } from 'node:fs';
import { join } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { readArchive } from '#agent/features/deploy/images/public/archive.ts';
import { sendBlobs } from '#agent/features/deploy/images/public/send-blobs.ts';
import type { App } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import { assert } from '#core/errors/assert.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { docker, type Matched } from './docker-project.ts';

/** Matches the name of an image that begins with a registry's host, as Docker reads it. */
const WITH_REGISTRY = /^[^/]*[.:][^/]*\//;

/** Returns the digest of each copy, by the image's name. `scratch` needs room for the largest image twice. */
export async function copyImages(
  client: AgentClient,
  app: App,
  containers: readonly Matched[],
  scratch: string,
  context: VerbContext,
): Promise<Record<string, string>> {
  const digests: Record<string, string> = {};
  for (const container of new Map(containers.map((each) => [each.image, each])).values()) {
    const { image, Image: id } = container;
    context.output.note(printable(`Copying the image ${image}.`));
    using folder = mkdtempDisposableSync(join(scratch, 'image-'));
    const file = join(folder.path, 'saved.tar');
    await docker('save', '--output', file, id);
    const { images, blobs } = await readArchive(createReadStream(file), folder.path);
    const digest = images[0]?.digest;
    assert(digest !== undefined, 'Docker saves the image that it is asked for');
    await sendBlobs(client, blobs, context);
    const isPulled = (await docker('image', 'inspect', '--format={{len .RepoDigests}}', id)).trim() !== '0';
    const fromDocker = hasRegistry(app, container, isPulled) ? 'registry' : 'local';
    // The agent reads every layer, which takes minutes for a large image on a Pi.
    await client.call('images.tag', { image, digest, fromDocker }, { signal: context.signal, timeoutMs: 0 });
    digests[image] = digest;
  }
  return digests;
}

/** Whether a container's updates come from a registry. `isPulled`: Docker knows its image from one. */
export function hasRegistry(
  { builds, neverPulled, replicas }: App,
  { container, image }: Pick<Matched, 'container' | 'image'>,
  isPulled: boolean,
): boolean {
  const isOwn = builds.some((each) => each.image === image) || image.startsWith('localhost/');
  if (isOwn || neverPulled.includes(replicas.get(container)?.service ?? container)) return false;
  return isPulled || WITH_REGISTRY.test(image);
}
