import { type Examples, onApps } from '../example.ts';

async function confirmed(scene, app) {
  const asked = { change: 'volumes.set-limit', input: { volume: `${app}/data`, bytes: 2 ** 33 } };
  return { ...asked, plan: (await scene.run('changes.plan', asked)).id };
}

export const api: Examples = {
  'changes.plan': { change: 'tasks.drain', input: { node: 'a' } },
  'changes.apply': onApps(confirmed),
};
