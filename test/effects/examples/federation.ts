import { randomBytes } from 'node:crypto';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { Examples } from '../example.ts';

const newSite = (scene) => ({ aid: aidText(randomBytes(32)), name: scene.fresh('valley'), doors: [], exports: [] });

async function added(scene) {
  const site = newSite(scene);
  await scene.run('federation-add', site);
  return { site: site.name };
}

const job = async (scene) => ({ ...(await added(scene)), job: 'status' });

export const api: Examples = {
  federation: {},
  'federation-card': { doors: [] },
  'federation-read': async (scene) => ({ site: (await scene.run('federation-card', { doors: [] })).card }),
  'federation-add': newSite,
  'federation-remove': added,
  'federation-run': job,
  'federation-result': async (scene) => ({
    request: (await scene.run('federation-run', await job(scene), undefined, 'b')).id,
  }),
};
