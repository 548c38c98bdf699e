import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Library } from './library.ts';
import { variantsOf } from './public/manifests.ts';

const saved = z.object({
  name: z.string(),
  tags: z.array(z.string()),
  architectures: z.array(z.string()),
  isPushed: z.boolean(),
});

/** Returns the digests of an image's manifests, configurations and layers. */
async function partsOf(library: Library, digest: string, architectures: readonly string[]): Promise<string[]> {
  const objects = await library.objects();
  const documents: string[] = [];
  const { variants } = await variantsOf(digest, architectures, (each) => {
    documents.push(each);
    return library.document(objects, each);
  });
  return [...new Set([...documents, ...variants.flatMap(({ layers }) => layers.map((layer) => layer.digest))])];
}

const images: StateKind<z.infer<typeof saved>> = {
  kind: 'image',
  schema: saved,
  list: (platform, parts) => {
    const library = new Library(platform);
    // A bundle of files has no name, and is saved with its service.
    const entries = library.records.local.list('').entries.filter(({ value }) => value.name !== '');
    return Array.fromAsync(entries, async ({ key: digest, value }) => {
      // An admin's restore must not vouch for a tag that a member has pushed.
      const tags = value.tags.filter((tag) => value.pushers?.[tag] === undefined);
      const item = { name: digest, label: value.name, value: saved.parse({ ...value, tags }) };
      if (!value.isPushed && !parts.includes('images'))
        return { ...item, isOnDemand: true, omitted: ['pulled images (add --include images)'] };
      const blobs = (await partsOf(library, digest, value.architectures)).map((id) => ({ id }));
      return { ...item, blobs, isOnDemand: value.tags.length === 0 };
    });
  },
  async *readBlob(platform, digest) {
    const library = new Library(platform);
    yield* library.content(await library.objects(), digest, Infinity);
  },
  lacksContent: async (digest, api) => {
    const isKnown = (await api.call('images.list', {})).some((image) => image.digest === digest);
    return isKnown && (await api.call('images.missing', { digests: [digest] })).length > 0;
  },
  plan: async ({ name: digest, value: { name, tags, architectures, isPushed }, blobs = [] }, { api, nodes, read }) => {
    const pinned = `${name.replace(/@.*/, '')}@${digest}`;
    const present = [...new Set(nodes.map(({ architecture }) => architecture))];
    const fits = present.some((each) => architectures.includes(each));
    if (isPushed && !fits) {
      const isReplaced = (await api.call('images.list', {})).some(
        (image) => image.isPushed && image.tags.includes(name),
      );
      if (isReplaced) return 'the image that was pushed under that name takes its place';
      throw new Error(
        `it was built for ${architectures.join(', ')}; push it for ${present.join(', ')} under the same name, and restore again`,
      );
    }
    const contents = new Map(fits ? blobs.map(({ id }) => [id, read(id)]) : []);
    const needsRegistry = contents.size === 0 || (!isPushed && present.some((each) => !architectures.includes(each)));
    // The registry may become usable once a setting or a secret has been restored, so a failure now is only a note.
    const askRegistry = (): Promise<string> =>
      api.call('images.resolve', { image: pinned }).then(
        () => 'from its registry',
        (error: unknown) => `only if its registry provides it, which it does not now: ${messageOf(error)}`,
      );
    return {
      notes: needsRegistry ? [await askRegistry()] : [],
      apply: async () => {
        const missing = await api.call('images.missing', { digests: [...contents.keys()] });
        for (const [part, body] of contents)
          if (missing.includes(part)) await api.call('images.put-blob', { digest: part }, { body });
        if (needsRegistry) await Array.fromAsync(api.stream('images.pull', { image: pinned }));
        const taken = (await api.call('images.list', {})).flatMap((image) => image.tags);
        const free = tags.filter((tag) => !taken.includes(tag));
        for (const image of free.length > 0 ? free : [pinned])
          await api.call('images.tag', { image, digest, isPulled: !isPushed });
      },
    };
  },
};

export const kinds: readonly StateKind[] = [images];
