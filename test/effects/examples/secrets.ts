import type { Examples } from '../example.ts';
import { sealed } from '../set-up.ts';

async function spareSecret(scene) {
  const name = scene.fresh('spare');
  await scene.run('secrets.set', await sealed(scene, name, 'spare'));
  return { name };
}

export const api: Examples = {
  'secrets.dependants': (scene) => ({ node: scene.aid('a') }),
  'secrets.list': {},
  'secrets.readers': { name: 'token' },
  'secrets.set': (scene) => sealed(scene, 'token', 'planted-secret'),
  'secrets.revoke': spareSecret,
};

export const peer: Examples = {
  'secrets.key': {},
};
