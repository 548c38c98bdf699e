import { digestOf, plainManifest } from '#agent/features/deploy/images/public/manifests.ts';
import { IMAGE } from '#test/sim/agents/app.ts';
import { archiveOf } from '#test/sim/agents/fakes/volume-archives.ts';
import { example, type Examples, onApps } from '../example.ts';
import { pushImages } from '../set-up.ts';

const blobOf = (text) => ({ digest: digestOf(Buffer.from(text)), size: text.length, mediaType: '' });
const imageOf = (_scene, app) => ({ image: app === 'vault' ? 'localhost/vault:1' : IMAGE });
const BUILD = { body: async () => [await archiveOf(new Map())], fails: /builds no images/ };

/** The digest of an image that has no tag. */
async function storedImage(scene) {
  const config = JSON.stringify({ os: 'linux', architecture: scene.architecture });
  const layer = scene.fresh('layer');
  const manifest = Buffer.from(plainManifest({ config: blobOf(config), layers: [blobOf(layer)] })).toString();
  for (const text of [config, layer, manifest])
    await scene.run('images.put-blob', { digest: blobOf(text).digest }, [text]);
  return blobOf(manifest).digest;
}

async function spareImage(scene) {
  const image = `localhost/${scene.fresh('spare')}:1`;
  await scene.run('images.tag', { image, digest: await storedImage(scene) });
  return { image };
}

export const api: Examples = {
  'images.resolve': onApps(imageOf),
  'images.inspect': onApps(imageOf),
  'images.newest': { images: [IMAGE] },
  'images.pull': onApps(imageOf),
  'images.list': {},
  'images.missing': { digests: [blobOf('layer').digest] },
  'images.get-blob': example(async (scene) => ({ digest: await storedImage(scene) })),
  'images.put-blob': example({ digest: blobOf('layer').digest }, { body: ['layer'] }),
  'images.build': example({ dockerfile: 'FROM scratch\nRUN true' }, BUILD),
  'images.tag': onApps(async (scene, app) => ({ ...imageOf(scene, app), digest: await storedImage(scene) }), {
    after: (scene) => pushImages(scene),
  }),
  'images.put-files': { files: [] },
  'images.prune': [example(spareImage), example({})],
};

export const peer: Examples = {
  'images.load': onApps(async (scene, app) => ({
    digests: [(await scene.run('images.resolve', imageOf(scene, app))).digest],
  })),
  'images.own-blob': onApps(
    async (scene, app) => {
      const { digest } = await scene.run('images.resolve', imageOf(scene, app));
      return { image: digest, digest, offset: 0 };
    },
    { fails: /not part of an app/ },
  ),
  'images.run-build': example({ dockerfile: 'FROM scratch\nRUN true', images: {} }, BUILD),
};
