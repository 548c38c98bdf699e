import { type Examples, onApps } from '../example.ts';

/** The change needs no approval, for which `changes.apply` would wait. */
async function confirmed(scene, app) {
  const asked = { change: 'services.restart-containers', input: { name: app, containers: ['web'] } };
  return { ...asked, plan: (await scene.run('changes.plan', asked)).id };
}

export const api: Examples = {
  'changes.plan': { change: 'tasks.drain', input: { node: 'a' } },
  'changes.apply': onApps(confirmed),
};
