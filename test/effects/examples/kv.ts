import { example, type Examples } from '../example.ts';

async function door(scene) {
  await scene.run('kv.put', { key: 'door', value: 'shut' });
  return { key: 'door' };
}

export const api: Examples = {
  'kv.put': (scene) => ({ key: 'door', value: scene.fresh('open') }),
  'kv.get': door,
  'kv.list': {},
  'kv.delete': door,
  'kv.revert-node': (scene) => scene.changesOfA(() => scene.run('kv.put', { key: 'door', value: scene.fresh('ajar') })),
  'kv.undo': async (scene) => {
    const owner = scene.ownerAt('a');
    await scene.call(owner, 'kv.put', { key: scene.fresh('gate'), value: 'ajar' });
    return { operator: owner.name, sinceMs: 60_000 };
  },
  'kv.watch': example({}, { isEndless: true }),
};
