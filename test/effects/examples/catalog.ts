import { IMAGE } from '#test/sim/agents/app.ts';
import { example, type Examples } from '../example.ts';

const text = `services: {web: {image: "${IMAGE}"}}\nx-casaos: {title: {en_US: Wiki}}`;
const apps = (scene) => ['Wiki', scene.fresh('Other')].map((folder) => `${JSON.stringify({ folder, text })}\n`);
const store = { source: '/store', name: 'store' };

async function wiki(scene) {
  await scene.run('catalog.add', store, apps(scene));
  return { app: 'wiki' };
}

export const api: Examples = {
  'catalog.list': {},
  'catalog.add': example(store, { body: apps }),
  'catalog.remove': (scene) => wiki(scene).then(() => ({ name: 'store' })),
  'catalog.search': {},
  'catalog.show': wiki,
  'catalog.icon': wiki,
  'catalog.render': async (scene) => ({ ...(await wiki(scene)), name: 'wiki' }),
};
